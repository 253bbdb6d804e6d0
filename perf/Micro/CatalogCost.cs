using System.Buffers;
using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Perf.Micro;

/// <summary>Measures one write and the catalog-wide list that follows it, with 100 services on each of 1,000 nodes.</summary>
internal sealed class CatalogCost(StateStore store)
{
    private const int Nodes = 1000;
    private const int Services = 100;
    private const int Changes = 201;
    private const int Watchers = 20;

    private ulong _index;

    public static void Run()
    {
        using var timers = new TimerWheel(TimeProvider.System);
        new CatalogCost(new StateStore(new WatchHub(timers), TimeProvider.System)).MeasureAll();
    }

    private void MeasureAll()
    {
        for (int i = 0; i < Nodes * Services; i++) Register(i / Services, i % Services);
        Console.WriteLine($"{"change, then list",-44} {"first list",12} {"median",10} {"allocated",12}");
        Measure("a port, no list", ChangePort, static _ => { });
        Measure("a port, the service list", ChangePort, static state => state.Services(null));
        Measure("a port, the usage counts", ChangePort, static state => state.Usage(null));
        Measure("a tag, the service list", ChangeTag, static state => state.Services(null));
        ServiceDirectory? filtered = null;
        Measure("a tag, a filtered service list", ChangeTag, state =>
            filtered = state.MatchingServices(static (node, _) => (node.Name[^1] != '0', false), filtered, null).Value);
        Measure($"a check, the critical checks {Watchers} times", ChangeCheck, static state =>
        {
            for (int i = 0; i < Watchers; i++) state.ChecksInState(CheckStatus.Critical, null);
        });
        Measure("a check, the service dump", ChangeCheck, static state => state.ServiceDump(kind: null, null));
        Measure("a check, the node dump", ChangeCheck, static state => state.NodeDump(null));

        void ChangePort(int step) => Register(step, step % Services, port: (int)(_index % 60_000) + 1);
        void ChangeTag(int step) => Register(step, step % Services, tag: $"v{_index}");
        void ChangeCheck(int step) => Register(step / 2, 0, status: step % 2 == 0 ? CheckStatus.Critical : CheckStatus.Passing);
    }

    private void Measure(string name, Action<int> change, Action<ClusterState> list)
    {
        double first = MeasureCpu(() => list(store.Current));
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        double[] times = [.. Enumerable.Range(0, Changes).Select(step => MeasureCpu(() =>
        {
            change(step);
            list(store.Current);
        })).Order()];
        allocated = (GC.GetAllocatedBytesForCurrentThread() - allocated) / Changes;
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture, $"{name,-44} {first,9:F1} ms {times[Changes / 2],7:F3} ms {allocated / 1024,8} KiB"));
    }

    private static double MeasureCpu(Action action)
    {
        TimeSpan start = Environment.CpuUsage.TotalTime;
        action();
        return (Environment.CpuUsage.TotalTime - start).TotalMilliseconds;
    }

    private void Register(int node, int service, int port = 80, string tag = "v1", string status = CheckStatus.Passing)
    {
        string nodeName = $"node-{node}", name = $"service-{service}";
        var output = new ArrayBufferWriter<byte>();
        var request = new RegisterRequest
        {
            Node = nodeName,
            Address = "10.0.0.1",
            Service = new NodeService { Id = name, Service = name, Port = port, Tags = ["http", tag] },
            Check = new HealthCheck { Node = nodeName, CheckId = name, Name = "alive", Status = status, ServiceId = name },
        };
        CommandCodec.Encode(request, output);
        store.Apply([new LogEntry(++_index, 1, EntryType.Command, output.WrittenSpan.ToArray())], new object?[1]);
    }
}
