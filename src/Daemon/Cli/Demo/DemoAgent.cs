using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>An agent of a demo, across its restarts. Thread safe. Operations that fail throw <see cref="CommandException"/>.</summary>
internal sealed class DemoAgent : IAsyncDisposable
{
    private static readonly TimeSpan s_queryTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_leaveTimeout = TimeSpan.FromSeconds(60);

    private readonly Lock _gate = new();
    private readonly string _directory;
    private readonly Action<string> _report;
    private readonly ConsulClient _client;
    private volatile DemoProcess? _process;
    private bool _isDisposed;

    public DemoAgent(DemoNode node, string directory, Action<string> report)
    {
        (Node, _directory, _report) = (node, directory, report);
        var settings = new ClientSettings { Address = node.HttpAddress, UseProxy = false };
        _client = ConsulClient.TryCreate(settings, out ConsulClient? client, out string error)
            ? client! : throw new CommandException(error);
    }

    public DemoNode Node { get; }

    public string Name => Node.Name;

    public string ConfigFile => Path.Combine(_directory, $"{Name}.hcl");

    public bool IsRunning => _process is { Exited.IsCompleted: false };

    public string State => _process?.State ?? "stopped";

    public int? ProcessId => IsRunning ? _process?.Id : null;

    /// <summary>Starts the process, without waiting for its API.</summary>
    public void Launch()
    {
        lock (_gate)
        {
            if (_isDisposed) throw new CommandException("the demo is ending");
            if (IsRunning) throw new CommandException($"{Name} is already running");
            DemoPortCheck.Verify(Node);
            string dataDirectory = Path.Combine(_directory, Name);
            _process = new DemoProcess(Name, DemoLauncher.Start(ConfigFile, dataDirectory), $"{dataDirectory}.log", _report);
        }
    }

    public void ThrowIfExited()
    {
        if (_process is { Exited.IsCompleted: true } process)
            throw new CommandException($"{Name} exited during the start. Its log ends with:\n{process.LogTail}");
    }

    public Task KillAsync() => GetRunningProcess().KillAsync();

    /// <summary>Makes the agent leave the cluster, and waits for its exit.</summary>
    public async Task StopAsync(CancellationToken cancellation)
    {
        DemoProcess process = GetRunningProcess();
        _report($"{Name} is leaving");
        try
        {
            Reply reply = await _client.SendAsync(HttpMethod.Put, "/v1/agent/leave", null, null, cancellation)
                .WaitAsync(s_leaveTimeout, cancellation);
            if (reply.Error is { } error) throw new CommandException($"{Name} did not leave: {error}");
            await process.Exited.WaitAsync(s_leaveTimeout, cancellation);
        }
        catch (TimeoutException)
        {
            throw new CommandException($"{Name} did not stop within {s_leaveTimeout.TotalSeconds} s; kill it instead");
        }
    }

    /// <summary>Returns the RPC address of the leader that the agent knows, an empty string if it knows none, or null.</summary>
    public Task<string?> QueryLeaderAsync(CancellationToken cancellation) =>
        QueryAsync("/v1/status/leader", null, static address => address.Text(), cancellation);

    /// <returns>Null if the agent is not running, responds with an error, or does not respond in time.</returns>
    public async Task<T?> QueryAsync<T>(string path, QueryText? query, Func<JsonElement, T> read, CancellationToken cancellation)
        where T : class
    {
        // Another program may have taken the port of a stopped agent.
        if (!IsRunning) return null;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(s_queryTimeout);
        try
        {
            return (await _client.GetAsync(path, query, timeout.Token)).TryRead(read, out T? value, out _) ? value : null;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate) _isDisposed = true;
        if (_process is { } process) await process.KillAsync();
        _client.Dispose();
    }

    private DemoProcess GetRunningProcess() =>
        _process is { Exited.IsCompleted: false } process ? process : throw new CommandException($"{Name} is not running");
}
