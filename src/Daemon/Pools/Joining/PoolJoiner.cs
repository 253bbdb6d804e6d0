using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <param name="Joined">The number of members that responded.</param>
/// <param name="Error">All failures combined into one message; null if the join succeeded.</param>
internal readonly record struct JoinOutcome(int Joined, string? Error)
{
    public static JoinOutcome Failed(string error) => new(0, error);
}

/// <summary>Joins a pool through resolved addresses. The failures are in the order of the addresses.</summary>
internal delegate Task<JoinReport> AddressJoin(IReadOnlyList<JoinAddress> addresses, CancellationToken cancellation);

/// <summary>Joins a gossip pool through user-supplied addresses, and logs the same messages as Consul. Thread safe.</summary>
/// <param name="name">The pool name used in logs: <c>LAN</c> or <c>WAN</c>.</param>
/// <param name="memberLogger">Logs the results for individual addresses.</param>
internal sealed class PoolJoiner(string name, IGossipPool pool, JoinAddresses addresses, ILogger logger, ILogger memberLogger)
{
    private const string Left = "Serf can't Join after Leave or Shutdown";

    private volatile string[] _lastFailures = [];

    public string Name => name;

    /// <summary>The errors of the addresses that failed in the last join, even if another address succeeded.</summary>
    public IReadOnlyList<string> LastFailures => _lastFailures;

    /// <summary>Tries all addresses. The join succeeds if at least one responds.</summary>
    public Task<JoinOutcome> JoinAsync(IReadOnlyList<string> texts, CancellationToken cancellation) =>
        JoinAsync(texts, through: null, cancellation);

    /// <param name="through">Null to join the addresses without inspecting them.</param>
    public async Task<JoinOutcome> JoinAsync(IReadOnlyList<string> texts, AddressJoin? through, CancellationToken cancellation)
    {
        logger.Joining(name, [.. texts.Select(Secrets.RedactJoinAddress)]);
        JoinOutcome outcome = await TryAsync(texts, pullsFirst: false, through, cancellation).ConfigureAwait(false);
        if (outcome.Error is null) logger.Joined(name, outcome.Joined);
        else logger.JoinFailed(name, outcome.Joined, outcome.Error);
        return outcome;
    }

    /// <summary>
    /// Joins as an agent that may already belong to a cluster, and so must stay unknown to any other cluster at these addresses. Does not
    /// log the attempt and its outcome.
    /// </summary>
    /// <param name="through">Null to join the addresses without inspecting them.</param>
    public Task<JoinOutcome> RejoinAsync(IReadOnlyList<string> texts, AddressJoin? through, CancellationToken cancellation) =>
        TryAsync(texts, pullsFirst: true, through, cancellation);

    private async Task<JoinOutcome> TryAsync(
        IReadOnlyList<string> texts, bool pullsFirst, AddressJoin? through, CancellationToken cancellation)
    {
        ResolvedJoin[] resolved = await addresses.ResolveAsync(texts, cancellation).ConfigureAwait(false);
        JoinReport report;
        try
        {
            JoinAddress[] all = [.. resolved.SelectMany(static one => one.Addresses).Select(each => each with { PullsFirst = pullsFirst })];
            report = await (through?.Invoke(all, cancellation) ?? pool.JoinAsync(all).WaitAsync(cancellation)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return JoinOutcome.Failed(Left);
        }

        string[] failures = [.. Failures(resolved, report.Failures)];
        _lastFailures = failures;
        if (report.Joined > 0 || texts.Count == 0) return new JoinOutcome(report.Joined, null);
        // After a leave, the pool rejects the whole join, so there are no per-address errors.
        bool wasLeft = report.Failures.Any(static failure => failure.Reason.Equals(Left, StringComparison.OrdinalIgnoreCase));
        return JoinOutcome.Failed(wasLeft || failures.Length == 0 ? Left : ErrorList.Format(failures));
    }

    /// <summary>Logs and returns all failures, in the order of the input addresses.</summary>
    private List<string> Failures(ResolvedJoin[] resolved, IReadOnlyList<JoinFailure> rejected)
    {
        var failures = new List<string>();
        int next = 0;
        foreach (ResolvedJoin one in resolved)
        {
            if (one.Error is not null)
            {
                memberLogger.JoinAddressUnresolved(one.Error);
                failures.Add(one.Error);
            }

            foreach (JoinAddress address in one.Addresses)
            {
                while (next < rejected.Count && rejected[next].Address.Equals(address.Address)) failures.Add(Note(rejected[next++]));
            }
        }

        while (next < rejected.Count) failures.Add(Note(rejected[next++]));
        return failures;
    }

    private string Note(JoinFailure rejected)
    {
        string failure = $"Failed to join {rejected.Address}: {rejected.Reason}";
        memberLogger.JoinAddressFailed(failure);
        return failure;
    }
}
