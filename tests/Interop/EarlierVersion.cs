namespace Consul.Fast.Interop.Tests;

/// <summary>The released versions of this program: <c>COMMIT/consul-fast</c> in the folder <c>CONSUL_FAST_PEER_RELEASES</c>.</summary>
internal static class EarlierVersion
{
    public const string Name = "consul-fast, earlier";
    private const string Variable = "CONSUL_FAST_PEER_RELEASES";

    /// <summary>Why there are none; null when there are.</summary>
    public static string? Missing => Directory.Exists(Environment.GetEnvironmentVariable(Variable)) ? null : $"{Variable} names no folder";

    public static string ProgramOf(string commit) => Path.Combine(Environment.GetEnvironmentVariable(Variable)!, commit, "consul-fast");
}
