using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Agent.Sync;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>A fixture with the local state of node <c>n1</c> and its anti-entropy sync to an in-memory catalog.</summary>
internal sealed class SyncFixture : IDisposable
{
    private readonly TimerWheel _wheel;

    /// <param name="callers">Resolves tokens; null disables ACLs.</param>
    public SyncFixture(ITokenResolver? callers = null)
    {
        _wheel = new TimerWheel(Time);
        State = new LocalState(new LocalStateOptions("n1", TimeSpan.FromMinutes(5)), _wheel);
        var identity = new NodeRegistration("id-1", "n1", "10.0.0.1", "dc1", null);
        Sync = new CatalogSync(State, Catalog.Calls, identity, new TokenStore(), NoMetrics.Instance, Log)
        {
            Callers = callers ?? OpenAccess.Instance,
        };
    }

    public FakeTimeProvider Time { get; } = new();

    public FakeCatalog Catalog { get; } = new();

    public LocalState State { get; }

    public CatalogSync Sync { get; }

    public LogLines Log { get; } = new();

    /// <summary>The logged warnings, in order.</summary>
    public IEnumerable<string> Warnings => Log.Lines.Where(static line => line.StartsWith("Warning: ", StringComparison.Ordinal));

    public Task<string?> FullAsync() => Sync.SyncFullAsync(CancellationToken.None);

    public Task<string?> ChangesAsync() => Sync.SyncChangesAsync(CancellationToken.None);

    public void AddService(string id, string address = "") =>
        State.AddService(new NodeService { Id = id, Service = id, Address = address, Weights = ServiceWeights.Default }, "");

    public void AddCheck(string id, string service = "", string status = CheckStatus.Critical) => Assert.Null(State.AddCheck(
        new HealthCheck { CheckId = id, Name = id, Status = status, ServiceId = service, ServiceName = service }, ""));

    public void Dispose()
    {
        Sync.Dispose();
        _wheel.Dispose();
    }
}
