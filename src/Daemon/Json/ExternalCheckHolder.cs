using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>The value of the lock on a group of external checks, which <c>doctor</c> reads.</summary>
/// <param name="NodeMeta">Selects the nodes whose checks the holder runs.</param>
/// <param name="Problem">Why some results do not reach the catalog; empty if all do.</param>
[ConsulStruct]
internal sealed record ExternalCheckHolder(string Node, SortedMap<string> NodeMeta, string Problem);
