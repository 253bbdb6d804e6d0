using System.Runtime.CompilerServices;
using Consul.Fast.Chaos.Tests.Lab;

namespace Consul.Fast.Chaos.Tests;

/// <summary>
/// A test that needs network namespaces, which only root can create. If they are unavailable, the test is skipped with a reason, unless
/// <c>CONSUL_FAST_REQUIRE_PEERS=1</c> is set; then it runs and fails.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class LabFactAttribute : FactAttribute
{
    public LabFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = LabMachine.SkipReason;
}

/// <summary>The theory counterpart of <c>LabFactAttribute</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class LabTheoryAttribute : TheoryAttribute
{
    public LabTheoryAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = LabMachine.SkipReason;
}
