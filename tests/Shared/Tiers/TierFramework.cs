using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Redoubt.Shared;

/// <summary>Gives every runner the same suite: only the tests of the running <see cref="Tier"/>, in the tests' environment.</summary>
/// <remarks>The other tests are not discovered. Skipping them would still start their fixtures.</remarks>
internal sealed class TierFramework : XunitTestFramework
{
    public TierFramework()
    {
        // A test of passwords asks for them.
        Environment.SetEnvironmentVariable("REDOUBT_AUTH", "trust");
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
    }

    protected override ITestFrameworkDiscoverer CreateDiscoverer(Assembly assembly) =>
        new Discoverer((IXunitTestAssembly)base.CreateDiscoverer(assembly).TestAssembly);

    private sealed class Discoverer(IXunitTestAssembly assembly) : XunitTestFrameworkDiscoverer(assembly)
    {
        protected override ValueTask<bool> FindTestsForMethod(
            IXunitTestMethod testMethod, ITestFrameworkDiscoveryOptions discoveryOptions,
            Func<ITestCase, ValueTask<bool>> discoveryCallback)
        {
            var type = testMethod.TestClass.Class;
            var tier = testMethod.Method.GetCustomAttribute<TierAttribute>()
                ?? type.GetCustomAttribute<TierAttribute>()
                ?? type.Assembly.GetCustomAttribute<TierAttribute>();
            return tier is { IsIncluded: false } ? new(true) : base.FindTestsForMethod(testMethod, discoveryOptions, discoveryCallback);
        }
    }
}
