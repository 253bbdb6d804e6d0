using System.Runtime.CompilerServices;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A test that uses <see cref="SyncFaults"/>. Skipped without a C compiler, unless <c>CONSUL_FAST_REQUIRE_PEERS=1</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SyncFaultFactAttribute : FactAttribute
{
    public SyncFaultFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) =>
        Skip = ProgramFile.IsStatic ? SharedLibraryFactAttribute.Reason
            : Environment.GetEnvironmentVariable("CONSUL_FAST_REQUIRE_PEERS") == "1" ? null : SyncFaults.Missing;
}
