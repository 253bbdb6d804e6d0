using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>How much of the catalog an agent's DNS interface may read.</summary>
/// <param name="Token">Which of the agent's tokens DNS lookups use: <c>dns</c>, <c>default</c> or <c>anonymous</c>.</param>
/// <param name="IsValid">False if the token does not exist.</param>
/// <param name="Nodes">The nodes that the token may read: <c>all</c>, <c>some</c> or <c>none</c>.</param>
/// <param name="Services">The services that the token may read: <c>all</c>, <c>some</c> or <c>none</c>.</param>
[ConsulStruct]
internal sealed record DnsAccess(string Token, bool IsValid, string Nodes, string Services)
{
    public const string All = "all";
    public const string Some = "some";
    public const string None = "none";
}
