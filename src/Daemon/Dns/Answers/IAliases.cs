using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Resolves host names that were registered in place of an IP address.</summary>
internal interface IAliases
{
    /// <summary>Returns the records that the name resolves to, each with its owner name. Empty if the name cannot be resolved.</summary>
    /// <param name="type">The query type, which selects the address families.</param>
    /// <param name="lookup">The query whose answer contains the name.</param>
    ValueTask<IReadOnlyList<ResourceRecord>> FollowAsync(byte[] name, RecordType type, DnsLookup lookup);
}
