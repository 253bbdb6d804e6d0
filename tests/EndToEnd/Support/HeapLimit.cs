using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Caps an agent's heap. The runtime ignores a value that it cannot parse, so a test must also check the effect.</summary>
internal static class HeapLimit
{
    /// <summary>The value is hexadecimal. The native binary does not accept the prefix <c>0x</c>.</summary>
    public static Dictionary<string, string> Variables(int mebibytes) =>
        new() { ["DOTNET_GCHeapHardLimit"] = ((long)mebibytes << 20).ToString("x", CultureInfo.InvariantCulture) };

    /// <summary>Waits for the log line with the limit that the agent's GC reports.</summary>
    public static Task AssertInEffectAsync(Agent agent, int mebibytes) => Until.True(
        () => agent.Output.Contains($"DOTNET_GCHeapHardLimit: limit={mebibytes}MiB"), $"a heap limit of {mebibytes} MiB in the log");
}
