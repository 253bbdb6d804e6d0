using System.Collections.Concurrent;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Tests.Agent;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Checks;

internal sealed record CheckResult(string CheckId, string Status, string Output);

/// <summary>Provides the environment to run a check at millisecond intervals, and collects the published results.</summary>
internal sealed class CheckHarness : ICheckNotifier, IAliasSource, IDisposable
{
    private volatile IRunningCheck? _once;
    private readonly ConcurrentQueue<CheckResult> _results = new();
    private readonly List<Action> _watchers = [];
    private volatile HealthCheck[] _checks = [];

    public CheckHarness(
        TimeProvider? time = null, int outputMaxSize = 4096, Func<string, string?>? variable = null, ScriptLauncher? scripts = null,
        CheckTls? tls = null)
    {
        Wheel = new TimerWheel(time);
        Catalog = new FakeCatalog();
        Environment = new CheckEnvironment(Wheel, NullLogger.Instance, this, this, Catalog.Calls, variable)
        {
            MinInterval = TimeSpan.FromMilliseconds(20),
            OutputMaxSize = outputMaxSize,
            Scripts = scripts ?? new ScriptLauncher(),
            Tls = tls ?? new CheckTls(TlsSource.None),
        };
    }

    public TimerWheel Wheel { get; }

    public FakeCatalog Catalog { get; }

    public CheckEnvironment Environment { get; }

    public IReadOnlyList<CheckResult> Results => [.. _results];

    public HashSet<string> KnownServices { get; } = [];

    public void UpdateCheck(string checkId, string status, string output)
    {
        _once?.Stop();
        _results.Enqueue(new CheckResult(checkId, status, output));
    }

    public IReadOnlyList<HealthCheck> Checks() => _checks;

    public bool ServiceExists(string serviceId) => KnownServices.Contains(serviceId);

    public IDisposable OnHealthChanged(Action changed)
    {
        lock (_watchers) _watchers.Add(changed);
        return new Subscription(() =>
        {
            lock (_watchers) _watchers.Remove(changed);
        });
    }

    public void SetChecks(params HealthCheck[] checks)
    {
        _checks = checks;
        lock (_watchers)
        {
            foreach (Action watcher in _watchers) watcher();
        }
    }

    public async Task<CheckResult> NextAsync(int index = 0)
    {
        await Until.True(() => _results.Count > index, $"result {index}");
        return Results[index];
    }

    /// <summary>Runs a check until its first result, and stops it before a second run starts.</summary>
    public async Task<CheckResult> RunOnceAsync(IRunningCheck check)
    {
        _once = check;
        check.Start();
        try
        {
            return await NextAsync();
        }
        finally
        {
            check.Stop();
            _once = null;
        }
    }

    /// <summary>Waits for a specific result of a running check.</summary>
    public Task ExpectAsync(CheckResult expected) =>
        Until.True(() => _results.Contains(expected), () => $"{expected}, not {_results.LastOrDefault()}");

    public void Dispose()
    {
        Environment.Dispose();
        Wheel.Dispose();
    }

    private sealed class Subscription(Action end) : IDisposable
    {
        public void Dispose() => end();
    }
}
