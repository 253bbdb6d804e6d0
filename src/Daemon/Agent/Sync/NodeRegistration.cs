using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent.Sync;

/// <summary>The static part of this agent's node registration. The metadata is in the local state.</summary>
/// <param name="Id">The node ID (a UUID string).</param>
/// <param name="Address">The advertised LAN address.</param>
internal sealed record NodeRegistration(
    string Id, string Name, string Address, string Datacenter, SortedMap<string>? TaggedAddresses, Locality? Locality = null);
