using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>
/// One round of a fault run: starts the workloads on a healthy cluster, injects faults, waits until the cluster is healthy again, and
/// checks the results. The first failed assertion in any of its tasks ends the round.
/// </summary>
internal sealed class Round : IDisposable
{
    /// <summary>The virtual time after which a condition that must eventually hold counts as violated.</summary>
    private const int DeadlineSeconds = 180;

    private readonly Fault[] _faults;
    private readonly Random _seeds;
    private readonly CancellationTokenSource _ended = new();
    private readonly TaskCompletionSource _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Task> _tasks = [], _clients = [];
    private readonly TaskCompletionSource _faultsStarted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _areClientsStopping;

    public Round(Deployment deployment, RunHistory history, int number, Fault[] faults, int seed)
    {
        (Deployment, History, Name, _faults, _seeds) = (deployment, history, $"round-{number}", faults, new Random(seed));
        Api = new ApiClient(Cluster.Time, history, Ended);
        InitialLevel = deployment.Level;
        Leader = deployment.Voters[0];
    }

    public Deployment Deployment { get; }

    public VirtualCluster Cluster => Deployment.Cluster;

    public RunHistory History { get; }

    public ApiClient Api { get; }

    /// <summary>Prefixes the names of keys and other objects, so that a late write from an earlier round changes none of them.</summary>
    public string Name { get; }

    public int InitialLevel { get; }

    /// <summary>The leader when the cluster was last seen healthy.</summary>
    public ClusterAgent Leader { get; private set; }

    /// <summary>Whether acknowledged writes of this round may be lost.</summary>
    public bool DiscardsWrites => _faults.Any(fault => fault.DiscardsWrites);

    public bool HasMixedFaults => _faults.Length > 1;

    /// <summary>Each write with a TTL advances the replicated TTL clock, which would hide a clock that otherwise stands still.</summary>
    public bool AreTtlWritesPaused { get; set; }

    public Task FaultsStarted => _faultsStarted.Task.WaitAsync(Ended);

    public CancellationToken Ended => _ended.Token;

    public bool Injects<TFault>() where TFault : Fault => _faults.OfType<TFault>().Any();

    public async Task RunAsync(Workload[] workloads)
    {
        History.AddStep($"{Name} at state level {InitialLevel}: {string.Join(' ', workloads.Select(each => each.GetType().Name))}");
        Task steps = Guard(() => RunStepsAsync(workloads));
        await Task.WhenAny(steps, _failure.Task);
        await _ended.CancelAsync();
        await steps;
        await Task.WhenAll(_tasks);
        if (_failure.Task.IsCompleted) await _failure.Task;
    }

    /// <summary>Starts a task that may run until the round ends. Not thread safe.</summary>
    public Task Spawn(Func<Random, Task> run)
    {
        var random = new Random(_seeds.Next());
        _tasks.Add(Guard(() => run(random)));
        return _tasks[^1];
    }

    /// <summary>Starts a client that repeats an operation until the checks begin, with random pauses of the given mean length.</summary>
    public void Repeat(double pauseSeconds, Func<Random, Task> operation) => _clients.Add(Spawn(async random =>
    {
        while (!_areClientsStopping)
        {
            await operation(random);
            await DelayAsync(random.Between(0, 2 * pauseSeconds));
        }
    }));

    public Task DelayAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Cluster.Time, Ended);

    public Task UntilAsync(Func<bool> condition, string what, double seconds = DeadlineSeconds) =>
        UntilAsync(() => Task.FromResult(condition()), what, seconds);

    public async Task UntilAsync(Func<Task<bool>> condition, string what, double seconds = DeadlineSeconds)
    {
        TimeSpan deadline = History.Now + TimeSpan.FromSeconds(seconds);
        while (!await condition())
        {
            Assert.True(History.Now < deadline, $"not within {seconds} s: {what}");
            await DelayAsync(0.5);
        }
    }

    /// <summary>Sends a request through a random agent of either datacenter.</summary>
    public Task<ApiResponse> SendAsync(Random random, ApiRequest request) => Api.SendAsync(random.Pick(Deployment.Agents), request);

    /// <summary>Repeats a request through each agent in turn, starting with the leader, until it succeeds.</summary>
    public async Task<ApiResponse> RetryAsync(ApiRequest request)
    {
        ApiResponse? response = null;
        ClusterAgent[] agents = Deployment.Agents;
        int next = Array.IndexOf(agents, Leader);
        await UntilAsync(async () => (response = await Api.SendAsync(agents[next++ % agents.Length], request)).IsOk, $"{request} succeeds");
        return response!;
    }

    public void Dispose() => _ended.Dispose();

    private async Task RunStepsAsync(Workload[] workloads)
    {
        await UntilHealthyAsync();
        await RetryAsync(ApiRequest.PutJson("catalog/register", new { Node = Deployment.ExternalNode, Address = "192.0.2.1" }));
        foreach (Workload workload in workloads) await workload.StartAsync();
        await UntilProgressAsync(workloads, "before");

        _faultsStarted.SetResult();
        await Task.WhenAll(_faults.Select(fault => Spawn(random => InjectAsync(fault, random))));
        await UntilHealthyAsync();
        await UntilProgressAsync(workloads, "after");

        _areClientsStopping = true;
        await Task.WhenAll(_clients);
        History.AddStep("checking");
        await Task.WhenAll(workloads.Select(workload => Guard(workload.CheckAsync)));
        await ReplicaCheck.RunAsync(this);
    }

    private async Task InjectAsync(Fault fault, Random random)
    {
        await DelayAsync(random.Between(0, 3));
        History.AddStep($"{fault.GetType().Name} begins");
        await fault.InjectAsync(this, random);
        History.AddStep($"{fault.GetType().Name} ends");
    }

    private async Task UntilProgressAsync(Workload[] workloads, string phase)
    {
        foreach ((Workload workload, int progress) in workloads.Select(workload => (workload, workload.Progress)).ToArray())
            await UntilAsync(() => workload.Progress > progress, $"{workload.GetType().Name} makes progress {phase} the faults");
    }

    private async Task UntilHealthyAsync()
    {
        await UntilAsync(HasAllServersAsync, "the cluster has a leader, three voters and the read replica");
        foreach (ClusterAgent agent in Deployment.Agents)
        {
            await UntilAsync(
                async () => (await Api.SendAsync(agent, ApiRequest.Get("kv/absent?consistent"))).Status == 404,
                $"{agent.Name} reaches the leader");
        }

        // After an outage, gossip may not yet have restored the servers that a client agent needs for its next failover.
        foreach (ClusterAgent client in Deployment.Clients)
            await UntilAsync(() => this.ListsAsAliveAsync(client, Deployment.Voters), $"{client.Name} lists all voters as alive");

        History.AddStep($"healthy, and {Leader.Name} is the leader");
    }

    private async Task<bool> HasAllServersAsync()
    {
        ApiResponse response = await Api.SendAsync(Leader, ApiRequest.Get("operator/raft/configuration"));
        if (!response.IsOk) return false;
        JsonElement[] servers = [.. response.Json.GetProperty("Servers").EnumerateArray()];
        string?[] Names(string flag) =>
            [.. servers.Where(server => server.GetProperty(flag).GetBoolean()).Select(server => server.GetProperty("Node").GetString())];
        if (Deployment.Voters.FirstOrDefault(voter => Names("Leader").Contains(voter.Name)) is not { } leader) return false;
        Leader = leader;
        return servers.Length == Deployment.Servers.Length && Names("Voter").Order().SequenceEqual(Deployment.Voters.Select(v => v.Name));
    }

    /// <summary>Runs a task, and makes its exception the round's failure. Cancellation at the end of the round is not a failure.</summary>
    private async Task Guard(Func<Task> run)
    {
        try
        {
            await run();
        }
        catch (Exception ex)
        {
            if (ex is not OperationCanceledException || !_ended.IsCancellationRequested) _failure.TrySetException(ex);
        }
    }
}
