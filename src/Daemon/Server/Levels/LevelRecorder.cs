using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Net;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Records a raised state level in the data directory, before the state machine publishes it. While that write fails, as on a full disk,
/// the server applies no entries and passes leadership on, but it still stores the log and votes.
/// </summary>
/// <param name="getNode">Returns the Raft node, which is created after its state machine.</param>
internal sealed partial class LevelRecorder(ServerStorage storage, Func<RaftNode> getNode, TimeProvider time, ILogger logger)
    : IDisposable
{
    private const int AttemptsPerLogLine = 60;

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Limits the rate of elections if the disks of all servers are full.</summary>
    private static readonly TimeSpan s_transferInterval = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();

    /// <summary>Blocks the state machine's thread until the level is stored.</summary>
    /// <exception cref="IOException">The write has failed while the server starts or stops.</exception>
    public void Record(int level)
    {
        long? transferred = null;
        int transfers = 0;
        for (int attempt = 0; TryWrite(level) is { } failure; attempt++)
        {
            RaftNode node = getNode();
            // Raft has no term while it recovers its state, and a start cannot be interrupted there.
            if (node.Status.Term == 0) throw failure;
            if (attempt % AttemptsPerLogLine == 0) LogFailed(logger, failure.Message);
            bool mayTransfer = transferred is not { } last || time.GetElapsedTime(last) >= s_transferInterval;
            if (mayTransfer && node.Status.Role == RaftRole.Leader)
            {
                transferred = time.GetTimestamp();
                if (Transfer(node, transfers++) is { } error) LogNotTransferred(logger, error);
            }

            // A leader's writes keep waiting, or it would authorize the next ones against a state that lacks them.
            if (node.Status.Role != RaftRole.Leader) node.FailUnappliedProposals();
            if (!DedicatedWork.Wait(time.SleepAsync(s_retryInterval, _stop.Token))) throw failure;
        }
    }

    /// <summary>Ends the retries, so that the server can stop. It applies the entry again after its next start.</summary>
    public void Stop() => _stop.Cancel();

    public void Dispose() => _stop.Dispose();

    /// <summary>Tries the other voters in turn. Raft would always choose the same one, whose disk may be full too.</summary>
    private string? Transfer(RaftNode node, int attempt)
    {
        string self = node.Status.LeaderId;
        ClusterConfiguration cluster = node.Configuration.Configuration;
        string[] voters = [.. cluster.Servers.Select(static each => each.Id).Where(id => id != self && cluster.IsVoter(id))];
        return DedicatedWork.Wait(node.TransferLeadershipAsync(voters.Length == 0 ? null : voters[attempt % voters.Length], _stop.Token));
    }

    private IOException? TryWrite(int level)
    {
        try
        {
            storage.RaiseLevel(level);
            return null;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return new IOException($"failed to record state level {level} in the data directory: {ex.Message}", ex);
        }
    }

    [LoggerMessage(5446, LogLevel.Error, "applying no more entries until a write succeeds, retrying every second: error={Error}")]
    private static partial void LogFailed(ILogger logger, string error);

    [LoggerMessage(5447, LogLevel.Debug, "failed to transfer leadership to a server that can apply entries: error={Error}")]
    private static partial void LogNotTransferred(ILogger logger, string error);
}
