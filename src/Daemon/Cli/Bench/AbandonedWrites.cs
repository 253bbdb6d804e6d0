using System.Net.Sockets;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// The writes that had no response at the end of their step. An agent retries a write even after its connection has closed, so only the
/// response shows that the write can no longer be applied. Thread safe.
/// </summary>
/// <param name="timeout">How long to wait for each response.</param>
internal sealed class AbandonedWrites(TimeSpan timeout)
{
    /// <summary>By default, a client agent and a follower each retry a write for up to 21 s.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(45);

    private readonly Lock _gate = new();
    private readonly List<Task<bool>> _ends = [];

    /// <summary>Takes ownership of a connection on which a write has been sent, and closes it after the response.</summary>
    public void Add(BenchConnection connection)
    {
        Task<bool> end = WaitForEndAsync(connection);
        lock (_gate) _ends.Add(end);
    }

    /// <summary>Waits for the responses, and returns the number of writes that got none in time.</summary>
    public async Task<int> WaitAsync()
    {
        Task<bool>[] ends;
        lock (_gate) ends = [.. _ends];
        return (await Task.WhenAll(ends)).Count(static hasEnded => !hasEnded);
    }

    private async Task<bool> WaitForEndAsync(BenchConnection connection)
    {
        using var giveUp = new CancellationTokenSource(timeout);
        try
        {
            await connection.WaitForDataAsync(giveUp.Token);
            return true;
        }
        catch (Exception ex) when (ex is IOException or SocketException or OperationCanceledException)
        {
            // An agent closes the connection when it stops, which also ends its retries.
            return !giveUp.IsCancellationRequested;
        }
        finally
        {
            connection.Dispose();
        }
    }
}
