namespace Consul.Fast.Interop.Tests;

/// <summary>Locates released Consul.Fast binaries: <c>COMMIT/consul-fast</c> in the directory <c>CONSUL_FAST_PEER_RELEASES</c>.</summary>
internal static class EarlierVersion
{
    public const string Name = "consul-fast, earlier";
    private const string Variable = "CONSUL_FAST_PEER_RELEASES";

    /// <summary>The reason why no released binaries are available, or null if they are.</summary>
    public static string? Missing => Directory.Exists(Environment.GetEnvironmentVariable(Variable)) ? null : $"{Variable} names no folder";

    public static string GetProgram(string commit) => Path.Combine(Environment.GetEnvironmentVariable(Variable)!, commit, "consul-fast");
}
