using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Server.Admission;

/// <summary>
/// Keeps servers of Consul 1.11 and later out of Raft. Their leader writes commands that other servers cannot apply.
/// </summary>
internal static class NewerConsul
{
    /// <summary>Returns why this server must not share a Raft cluster with another server, or null if it may.</summary>
    /// <remarks>
    /// The <c>build</c> tag of a Consul.Fast server is its API version, which says nothing about its log. The message advises no restore,
    /// because the migration may be over, and a restore would discard every write since.
    /// </remarks>
    public static string? Check(ServerTags? server) =>
        server is { IsConsulFast: false } && BuildVersion.IsAtLeast(server.Build, BuildVersion.FirstWithNewerLog)
        ? $"server {server.Name} runs Consul {server.Build}, which cannot share a Raft cluster with Consul.Fast. If the cluster has "
            + "already moved, stop and disable that server now: old servers can elect their own leader, and the writes that they accept "
            + "are lost. Otherwise, see docs/operate/migrate.md"
        : null;
}
