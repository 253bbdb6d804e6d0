namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>A queued or completed write of a TTL check's state file.</summary>
/// <param name="Saved">Completes with the error, or with null once the file has the content.</param>
internal sealed record TtlWrite(PersistedTtl Content, Task<string?> Saved)
{
    /// <summary>
    /// Returns whether this write also persists a later result, because it has the same content and has not failed. The expiry is stored in
    /// whole seconds, so a check with a steady result is written at most once a second.
    /// </summary>
    public bool Covers(PersistedTtl result) =>
        result == Content && (!Saved.IsCompleted || (Saved.IsCompletedSuccessfully && Saved.Result is null));
}
