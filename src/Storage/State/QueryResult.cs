namespace Consul.Fast.Storage.State;

/// <summary>A query result and its index for blocking queries.</summary>
/// <param name="Index">As computed by the index rules; may be 0, which callers report as 1.</param>
public readonly record struct QueryResult<T>(ulong Index, T Value);
