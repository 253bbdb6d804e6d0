using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Server.Admission;

/// <summary>
/// Keeps servers of Consul 1.11 and later out of Raft. Their leader writes commands that other servers cannot apply.
/// </summary>
internal static class NewerConsul
{
    private static readonly Version s_firstVersion = new(1, 11, 0);

    /// <summary>Returns why this server must not share a Raft cluster with another server, or null if it may.</summary>
    /// <remarks>The <c>build</c> tag of a Consul.Fast server is its API version, which says nothing about its log.</remarks>
    public static string? Check(ServerTags? server) =>
        server is { IsConsulFast: false } && BuildVersion.IsAtLeast(server.Build, s_firstVersion)
        ? $"server {server.Name} runs Consul {server.Build}, which cannot share a Raft cluster with Consul.Fast; replace all servers "
            + "together: save a snapshot, stop the old servers, and start the new ones with -restore (see docs/operate/migrate.md)"
        : null;
}
