using System.Runtime.CompilerServices;

namespace Redoubt.Gateway.Tests.Harness;

/// <summary>The shared wait, with the condition's own text in a failure.</summary>
internal static class Eventually
{
    public static Task TrueAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        Wait.UntilAsync(what, condition);

    public static Task TrueAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        Wait.UntilAsync(what, condition);
}
