using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>The result of the <c>migrate status</c> command.</summary>
/// <param name="Next">The suggested next step.</param>
[ConsulStruct]
internal sealed record MigrationReport(bool Complete, string Next, IReadOnlyList<MigrationAgent> Agents);

/// <param name="Raft">A server's Raft role; empty for a client, or if the role is unknown.</param>
[ConsulStruct]
internal sealed record MigrationAgent(string Node, string Address, string Status, bool Server, string Raft, string Product, string Version);
