using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>A value of <c>-work</c>: what it needs, the data that it creates, and the measurement of one step.</summary>
internal abstract class Workload(BenchTarget target, BenchData data) : IAsyncDisposable
{
    /// <summary>A description for the report.</summary>
    public abstract string Title { get; }

    /// <summary>The unit of the load that a ramp raises.</summary>
    public abstract string Unit { get; }

    /// <summary>The known limit at which a ramp must stop, or null.</summary>
    public virtual ConnectionBudget? LoadLimit => null;

    /// <summary>What the step is doing, or null while it measures. Read from another thread.</summary>
    public string? Activity { get; protected set; }

    protected BenchTarget Target => target;

    protected BenchFlags Flags => target.Flags;

    protected BenchData Data => data;

    protected WorkloadRequests Requests { get; } = new(target, data);

    protected HttpChannels Channels { get; } = new(target, data.Abandoned);

    /// <summary>The tightest known limit on connections.</summary>
    protected ConnectionBudget? Budget { get; private set; }

    /// <summary>The ACL resources that the workload writes.</summary>
    protected virtual string[] Resources => ["key"];

    /// <summary>Whether keys are written during the measurement.</summary>
    protected virtual bool WritesKeys => false;

    public static Workload Create(BenchTarget target, BenchData data) => target.Flags.Work switch
    {
        "get" => new GetWorkload(target, data),
        "put" => new PutWorkload(target, data),
        "health" => new HealthWorkload(target, data),
        "dns" => new DnsWorkload(target, data),
        "lock" => new LockWorkload(target, data),
        "mixed" => new MixedWorkload(target, data),
        "watch" => new WatchWorkload(target, data),
        "clients" => new ClientsWorkload(target, data),
        _ => new PathWorkload(target, data),
    };

    /// <summary>Checks the limits, the permissions and the history rules, and then creates the test data.</summary>
    /// <exception cref="CallFailedException">The workload cannot run, or would do harm.</exception>
    public async Task PrepareAsync()
    {
        if (target.Client.Settings.Datacenter is { Length: > 0 } name && await target.GetAsync("/v1/status/leader") is { Error: { } error }
            && RpcErrors.IsNoPathToDatacenter(error))
        {
            throw new CallFailedException($"the agent cannot reach the datacenter {name}: {error}");
        }

        Budget = new[] { await InspectAsync(), ConnectionBudget.ForOpenFiles() }.OfType<ConnectionBudget>()
            .MinBy(static budget => budget.Connections);
        if (Flags.Connections > Budget?.Connections)
            throw new CallFailedException($"{Budget.Reason}, or lower -connections to {Budget.Connections}");
        if (Flags.LastLoad > LoadLimit?.Connections) target.Warn($"the ramp ends at {LoadLimit.Connections:N0} {Unit}: {LoadLimit.Reason}");
        if (Resources.Length == 0) return;
        await BenchPreflight.CheckPermissionsAsync(target, data, Resources);
        if (!Flags.IgnoresHistory) await BenchPreflight.CheckHistoryAsync(target, data, WritesKeys);
        target.Interrupted.ThrowIfCancellationRequested();
        await data.CreateAsync(hasNodes: Resources.Contains("node"));
        await CreateDataAsync();
    }

    /// <param name="load">In <see cref="Unit"/>. Lower than in the previous step only if that step failed.</param>
    public abstract Task<BenchResult> MeasureAsync(long load, BenchTally tally);

    public virtual ValueTask DisposeAsync()
    {
        Channels.Dispose();
        return default;
    }

    /// <summary>Reads what the workload must know about the cluster, and returns the cluster's limit on connections if known.</summary>
    protected virtual async Task<ConnectionBudget?> InspectAsync() =>
        Flags.Connections == 1 && !Flags.NeedsAgent ? null
        : ConnectionBudget.ForHttp((await target.ReadAgentAsync(isRequired: false))?.HttpLimit ?? 0, Flags);

    protected virtual Task CreateDataAsync() => Task.CompletedTask;

    protected string GetDatacenter(BenchAgent agent) => target.Client.Settings.Datacenter is { Length: > 0 } name ? name : agent.Datacenter;
}
