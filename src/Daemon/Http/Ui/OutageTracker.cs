using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>
/// Records when each failing service and check entered its status. The catalog has no timestamps, so the tracker samples this server's
/// state. Thread safe.
/// </summary>
/// <param name="currentState">Returns the replicated state, or null if this agent has no up-to-date state.</param>
internal sealed class OutageTracker(TimeProvider time, Func<ClusterState?> currentState)
{
    /// <summary>After a longer gap between samples, the start of every failure is unknown. An ordinary election is shorter.</summary>
    private static readonly TimeSpan s_longestGap = TimeSpan.FromSeconds(35);

    private readonly Lock _gate = new();
    private Dictionary<Subject, Start> _starts = [];
    private long? _sampledAt;
    private ulong _sampledIndex;

    public void Update()
    {
        lock (_gate)
        {
            if (currentState() is not { } state) return;
            long now = time.GetTimestamp();
            bool isContinuous = _sampledAt is { } previous && time.GetElapsedTime(previous, now) <= s_longestGap;
            _sampledAt = now;
            if (isContinuous && state.HealthIndex == _sampledIndex) return;
            _sampledIndex = state.HealthIndex;
            var starts = new Dictionary<Subject, Start>();
            foreach (Subject subject in FindFailures(state))
                starts[subject] = isContinuous && _starts.TryGetValue(subject, out Start known) ? known : new Start(now, !isContinuous);
            _starts = starts;
        }
    }

    /// <summary>Returns the failing services and node checks that the caller may read.</summary>
    /// <param name="service">Also returns the checks of this service.</param>
    /// <param name="node">Also returns the service checks on this node.</param>
    public OutageReport Report(Authorizer authorizer, string? service, string? node)
    {
        Update();
        Dictionary<Subject, Start> starts;
        lock (_gate) starts = _starts;
        // A service's status reveals the health of its instances on all nodes.
        bool mayReadAllNodes = authorizer.MayReadAll(AccessResource.Node);
        List<Outage> services = [], checks = [];
        foreach ((Subject subject, Start start) in starts)
        {
            if (subject.Service.Length > 0 && !authorizer.MayRead(AccessResource.Service, subject.Service)) continue;
            long age = (long)time.GetElapsedTime(start.Timestamp).TotalMilliseconds;
            if (subject.Node.Length == 0)
            {
                if (mayReadAllNodes) services.Add(new Outage("", subject.Service, subject.Status, age, start.BeganEarlier));
            }
            else if ((subject.Service.Length == 0 || subject.Service == service || subject.Node == node)
                && authorizer.MayRead(AccessResource.Node, subject.Node))
            {
                checks.Add(new Outage(subject.Node, subject.CheckId, subject.Status, age, start.BeganEarlier));
            }
        }

        return new OutageReport(services, checks);
    }

    private static IEnumerable<Subject> FindFailures(ClusterState state)
    {
        List<HealthCheck> failing = state.FailingChecks();
        foreach (HealthCheck check in failing) yield return new Subject(check.ServiceName, check.Node, check.CheckId, check.Status);
        foreach (ServiceBrief service in ServiceSummaries.SummarizeBriefly(FindAffectedInstances(state, failing)))
        {
            if (service.Failing is not { } instances) continue;
            bool isDown = instances.Critical > 0 && instances.Critical == service.InstanceCount;
            yield return new Subject(service.Name, "", "", isDown ? "down" : "degraded");
        }
    }

    /// <summary>Returns all instances of the services that the checks apply to, and of their proxy destinations.</summary>
    private static List<CheckServiceNode> FindAffectedInstances(ClusterState state, List<HealthCheck> checks)
    {
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var instances = new List<CheckServiceNode>();
        foreach (HealthCheck check in checks)
        {
            if (check.ServiceId.Length > 0) Add(check.ServiceName);
            else foreach (NodeService service in state.NodeServices(check.Node, watches: null).Value?.Services ?? []) Add(service.Service);
        }

        return instances;

        void Add(string name)
        {
            if (!names.Add(name)) return;
            foreach (CheckServiceNode instance in state.CheckServiceNodes(name, watches: null).Value)
            {
                instances.Add(instance);
                if (instance.Service.Kind == ServiceKinds.ConnectProxy) Add(instance.Service.Proxy.DestinationServiceName);
            }
        }
    }

    /// <summary>A service (without a node) or a check, in one status.</summary>
    private readonly record struct Subject(string Service, string Node, string CheckId, string Status);

    private readonly record struct Start(long Timestamp, bool BeganEarlier);
}
