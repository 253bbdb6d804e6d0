using System.Runtime.CompilerServices;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A test that creates namespaces. Skipped without root, unless <c>CONSUL_FAST_REQUIRE_PEERS=1</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RootFactAttribute : FactAttribute
{
    public RootFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        if (!Environment.IsPrivilegedProcess && Environment.GetEnvironmentVariable("CONSUL_FAST_REQUIRE_PEERS") != "1")
            Skip = "Namespaces need root";
    }
}
