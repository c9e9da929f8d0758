using System.Reflection;
using Xunit.v3;

[assembly: Redoubt.EndToEnd.Network.NoFlowIsMissing]

namespace Redoubt.EndToEnd.Network;

/// <summary>Ends every test with a look at the dropped connections: many flows have a fallback that would hide a wrong policy.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class NoFlowIsMissingAttribute : BeforeAfterTestAttribute
{
    public override void After(MethodInfo methodUnderTest, IXunitTest test) => Task.Run(CheckAsync).GetAwaiter().GetResult();

    private static async Task CheckAsync()
    {
        if ((await TestContext.Current.GetFixture<InstalledFixture>())!.Policies is { } policies)
        {
            await policies.NoFlowIsMissingAsync();
        }
    }
}
