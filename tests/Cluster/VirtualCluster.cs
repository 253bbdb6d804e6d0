using System.Net;

// The clock watches the whole process, so only one cluster can run at a time.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly)]

namespace Consul.Fast.Cluster.Tests;

/// <summary>
/// Real agents in one process, with real files, an in-memory network and a <see cref="VirtualClock"/>. A test must neither block a thread
/// nor wait for real time.
/// </summary>
internal sealed class VirtualCluster
{
    private const int LogLinesPerAgent = 40;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan DefaultDeadline = TimeSpan.FromMinutes(2);

    private readonly VirtualClock _clock = new();
    private readonly List<ClusterAgent> _agents = [];
    private string? _failureLogs;

    private VirtualCluster(int seed) => Network = new MemoryNetwork(_clock, seed);

    public TimeProvider Time => _clock;

    /// <summary>The virtual time since the test started.</summary>
    public TimeSpan Elapsed => _clock.Elapsed;

    public MemoryNetwork Network { get; }

    public IReadOnlyList<ClusterAgent> Agents => _agents;

    /// <summary>A temporary directory, which contains the data directories.</summary>
    public string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("cluster-").FullName;

    /// <summary>Runs a test, then stops its agents. A failure includes the seed and the end of each agent's log.</summary>
    /// <param name="seed">Fixes the network's delays and losses, but not the thread schedule.</param>
    public static async Task RunAsync(int seed, Func<VirtualCluster, Task> test)
    {
        var cluster = new VirtualCluster(seed);
        try
        {
            await await Task.Factory.StartNew(
                () => cluster._clock.Run(() => cluster.RunThenStopAsync(test)), CancellationToken.None, TaskCreationOptions.LongRunning,
                TaskScheduler.Default);
        }
        catch (Exception ex)
        {
            throw new InvalidOperationException($"seed {seed}: {ex.Message}\n{cluster._failureLogs ?? cluster.FormatLogs()}", ex);
        }
        finally
        {
            System.IO.Directory.Delete(cluster.Directory, recursive: true);
        }
    }

    /// <summary>Adds a host with the next free address, without starting its agent.</summary>
    public ClusterAgent Add(string name, params string[] flags) =>
        Add(name, new IPAddress([10, 0, 0, checked((byte)(_agents.Count + 1))]), flags);

    public ClusterAgent Add(string name, IPAddress address, params string[] flags)
    {
        _agents.Add(new ClusterAgent(this, name, address, flags));
        return _agents[^1];
    }

    /// <summary>Advances the wall clock of all hosts without firing a timer, as a downtime does.</summary>
    public void Skip(TimeSpan time) => _clock.Skip(time);

    /// <summary>Lets hours pass as if all hosts were frozen meanwhile, which takes no real time.</summary>
    public void Jump(TimeSpan time) => _clock.Jump(time);

    public Task Delay(TimeSpan time, CancellationToken cancellation = default) => Task.Delay(time, _clock, cancellation);

    /// <summary>
    /// Polls a condition until it holds, and lets the agents finish the work of that instant. A test's next step, such as a kill, would
    /// otherwise race with their threads.
    /// </summary>
    /// <param name="deadline">In virtual time; null for two minutes.</param>
    public async Task UntilAsync(Func<Task<bool>> condition, string what, TimeSpan? deadline = null)
    {
        TimeSpan end = Elapsed + (deadline ?? DefaultDeadline);
        while (!await condition())
        {
            if (Elapsed >= end) throw new TimeoutException($"timed out after {deadline ?? DefaultDeadline} waiting for {what}");
            await Delay(PollInterval);
        }

        var idle = new TaskCompletionSource();
        using ITimer timer = _clock.CreateTimer(_ => idle.SetResult(), null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        await idle.Task;
    }

    private async Task RunThenStopAsync(Func<VirtualCluster, Task> test)
    {
        try
        {
            await test(this);
        }
        catch
        {
            _failureLogs = FormatLogs();
            throw;
        }
        finally
        {
            Network.Heal();
            await Task.WhenAll(_agents.Select(static agent => agent.DisposeAsync().AsTask()));
        }
    }

    private string FormatLogs() =>
        string.Concat(_agents.Select(static agent => $"--- {agent}\n{string.Join('\n', agent.Log.Split('\n').TakeLast(LogLinesPerAgent))}"));
}
