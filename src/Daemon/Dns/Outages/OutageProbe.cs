using Consul.Fast.Daemon.Agent.Sync;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Dns.Outages;

/// <summary>
/// Distinguishes an outage of the servers from one slow read, such as a prepared query that is failing over, by reading the agent's own
/// node. All lookups share one probe. Thread safe.
/// </summary>
internal sealed class OutageProbe(RpcServices services, string datacenter, string node, TimeProvider time)
{
    /// <summary>How long a read waits before it starts a probe, and how long that probe may take. Each includes a hedge.</summary>
    public static readonly TimeSpan OverdueAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>A probe is replaced after this time, because its connection may stay silent after a server has returned.</summary>
    public static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(3);

    private TaskCompletionSource<bool>? _verdict;
    private long _startedAt;
    private volatile bool _hasReply;

    /// <summary>How long the servers have been silent, counted from the overdue read. Valid once an outage is confirmed.</summary>
    public TimeSpan Silence => OverdueAfter + time.GetElapsedTime(Volatile.Read(ref _startedAt));

    /// <summary>Records a reply to any read, which overrules the probe in flight.</summary>
    public void NoteReply() => _hasReply = true;

    /// <summary>Returns whether a probe is overdue and still in flight.</summary>
    public bool IsSilent => !_hasReply && Volatile.Read(ref _verdict) is { Task.IsCompleted: true };

    /// <summary>Returns true if no server serves a read within <see cref="OverdueAfter"/>.</summary>
    public async Task<bool> ConfirmOutageAsync(string token)
    {
        var verdict = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool> probing = Interlocked.CompareExchange(ref _verdict, verdict, null)?.Task ?? RunAsync(token, verdict);
        return await probing && !_hasReply;
    }

    /// <summary>Returns whether an error may mean that no server can serve reads. An overloaded server has replied.</summary>
    public static bool SuggestsOutage(string error) => CatalogRejection.IsOutage(error) && !CatalogRejection.IsOverload(error);

    /// <summary>Returns whether this agent, rather than a forwarding server, has found no server to connect to.</summary>
    public static bool ProvesOutage(string error) =>
        error == RpcErrors.NoServers || error.StartsWith(RpcErrors.GettingClientPrefix, StringComparison.Ordinal);

    private async Task<bool> RunAsync(string token, TaskCompletionSource<bool> verdict)
    {
        _hasReply = false;
        Volatile.Write(ref _startedAt, time.GetTimestamp());
        Task<bool> probing = ProbeAsync(token);
        await ((Task)probing).WaitAsync(OverdueAfter, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        verdict.SetFromTask(probing.IsCompleted ? probing : Task.FromResult(true));
        return await verdict.Task;
    }

    /// <summary>Continues for as long as the silence, even without lookups, so that the next lookup does not wait it out again.</summary>
    private async Task<bool> ProbeAsync(string token)
    {
        try
        {
            while (true)
            {
                long start = time.GetTimestamp();
                using var timeout = new CancellationTokenSource(AttemptTimeout, time);
                var request = new NodeSpecificRequest
                {
                    Node = node,
                    Datacenter = datacenter,
                    Token = token,
                    AllowStale = true,
                    IsUrgent = true,
                    Cancellation = timeout.Token,
                };
                string? error = (await services.CallAsync(CatalogMethods.NodeServiceList, request)).Error;
                if (error is null || !(timeout.IsCancellationRequested || SuggestsOutage(error))) return false;
                // While reads fail promptly, each lookup can afford its own attempt.
                if (_hasReply || time.GetElapsedTime(start) < OverdueAfter) return true;
            }
        }
        finally
        {
            Volatile.Write(ref _verdict, null);
        }
    }
}
