namespace Consul.Fast.Interop.Tests.Raft;

/// <summary>A Raft server of either implementation. Its state machine is a list of words.</summary>
internal interface IRaftPeer : IAsyncDisposable
{
    string Id { get; }

    string Address { get; }

    Task BootstrapAsync(IReadOnlyList<IRaftPeer> servers);

    Task<bool> LeadsAsync();

    /// <summary>Proposes the words in a pipeline, without waiting for each result. Returns null if all were applied.</summary>
    Task<string?> ApplyAsync(string[] words);

    /// <summary>Verifies leadership with the other servers. Returns null if this server is still the leader.</summary>
    Task<string?> VerifyAsync();

    /// <summary>Returns all applied words.</summary>
    Task<string[]> WordsAsync();

    Task<string?> SnapshotAsync();

    Task<ulong> SnapshotIndexAsync();

    Task<string?> TransferAsync(IRaftPeer target);

    Task<string?> AddAsync(IRaftPeer server, bool voter);

    Task<string?> RemoveAsync(string id);

    /// <summary>Returns the server IDs in the Raft configuration. Non-voters have a trailing question mark.</summary>
    Task<string[]> ServersAsync();

    /// <summary>Stops the server without a graceful shutdown.</summary>
    Task KillAsync();

    /// <summary>Restarts the server from its persisted state.</summary>
    Task RestartAsync();
}
