using System.Runtime.CompilerServices;

namespace Consul.Fast.Browser.Tests;

/// <summary>
/// A test that needs a real browser. If none is installed, the test is skipped with a reason, unless <c>CONSUL_FAST_REQUIRE_PEERS=1</c> is
/// set; then it runs and fails.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class BrowserFactAttribute : FactAttribute
{
    public BrowserFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = SkipReason;

    internal static string? SkipReason => Chromium.IsInstalled || Environment.GetEnvironmentVariable("CONSUL_FAST_REQUIRE_PEERS") == "1"
        ? null
        : "chromium is not installed";
}

/// <summary>The theory counterpart of <c>BrowserFactAttribute</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class BrowserTheoryAttribute : TheoryAttribute
{
    public BrowserTheoryAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = BrowserFactAttribute.SkipReason;
}
