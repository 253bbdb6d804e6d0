namespace Consul.Fast.Storage.Watches;

/// <summary>Reports how far the state advanced while a query was parked, without any change to what the query watches.</summary>
public sealed class WaitProgress
{
    /// <summary>The Raft index of the last batch that did not wake the query; 0 if unknown.</summary>
    public ulong UnchangedThrough { get; internal set; }
}
