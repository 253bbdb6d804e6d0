namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// A routine that runs only while the server is the leader. Used only by the leader loop, which calls its methods sequentially.
/// </summary>
internal interface ILeaderRoutine
{
    /// <summary>Starts the routine. All log entries from earlier terms have been applied.</summary>
    /// <param name="leadership">Cancelled when leadership is lost.</param>
    /// <returns>
    /// Null on success, or an error message, in which case this server transfers leadership. Return only errors that another leader may not
    /// have, such as Raft's. A step that the replicated state or the configuration rejects must be logged and skipped.
    /// </returns>
    ValueTask<string?> StartAsync(CancellationToken leadership);

    /// <summary>Stops the routine and waits for its work to finish. Also called if the routine was never started.</summary>
    ValueTask StopAsync();
}
