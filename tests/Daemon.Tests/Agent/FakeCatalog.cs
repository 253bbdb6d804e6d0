using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>
/// An in-memory single-node catalog that counts writes and can be made to fail. IDs are case-insensitive, as in the real catalog.
/// </summary>
internal sealed class FakeCatalog
{
    private readonly Lock _gate = new();
    private ulong _index = 1;

    public FakeCatalog() => Calls = new MethodTable()
        .Serve(CatalogMethods.Register, RegisterAsync)
        .Serve(CatalogMethods.Deregister, DeregisterAsync)
        .Serve(CatalogMethods.NodeServiceList, NodeServicesAsync)
        .Serve(HealthMethods.NodeChecks, NodeChecksAsync)
        .Serve(ConfigEntryMethods.ResolveServiceConfig, request => Settings(request))
        .AsServices();

    public RpcServices Calls { get; }

    public Node? Node { get; private set; }

    public SortedDictionary<string, NodeService> Services { get; } = new(StringComparer.OrdinalIgnoreCase);

    public SortedDictionary<string, HealthCheck> Checks { get; } = new(StringComparer.OrdinalIgnoreCase);

    public List<RegisterRequest> Registrations { get; } = [];

    public List<DeregisterRequest> Deregistrations { get; } = [];

    /// <summary>Returns an error for a registration, or null to accept it.</summary>
    public Func<RegisterRequest, string?> FailRegister { get; set; } = static _ => null;

    public Func<DeregisterRequest, string?> FailDeregister { get; set; } = static _ => null;

    /// <summary>Resolves the central config for a proxy; empty unless a test overrides it.</summary>
    public Func<ServiceConfigRequest, ValueTask<RpcResult<ServiceConfigResponse>>> Settings { get; set; } = static async request =>
    {
        if (request.MinQueryIndex > 0)
            await Task.Delay(Timeout.Infinite, request.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return RpcResult<ServiceConfigResponse>.Ok(new ServiceConfigResponse(), new QueryMeta(1, TimeSpan.Zero, true));
    };

    public Func<string?> FailRead { get; set; } = static () => null;

    public int Writes
    {
        get
        {
            lock (_gate) return Registrations.Count + Deregistrations.Count;
        }
    }

    public HealthCheck? Check(string id)
    {
        lock (_gate) return Checks.GetValueOrDefault(id);
    }

    public NodeService? Service(string id)
    {
        lock (_gate) return Services.GetValueOrDefault(id);
    }

    public void Put(HealthCheck check)
    {
        lock (_gate)
        {
            Checks[check.CheckId] = check;
            _index++;
        }
    }

    public ValueTask<RpcResult<bool>> RegisterAsync(RegisterRequest request)
    {
        lock (_gate)
        {
            Registrations.Add(request);
            if (FailRegister(request) is { } error) return new(RpcResult<bool>.Fail(error));
            if (request is { Service: null, Check.ServiceId: { Length: > 0 } owner } && !Services.ContainsKey(owner))
                return new(RpcResult<bool>.Fail($"failed inserting check: {CatalogErrors.MissingService} on node \"{request.Node}\""));
            if (!request.SkipNodeUpdate || Node is null)
            {
                Node = new Node
                {
                    Id = request.Id,
                    Name = request.Node,
                    Address = request.Address,
                    Datacenter = request.Datacenter,
                    TaggedAddresses = request.TaggedAddresses,
                    Meta = request.NodeMeta,
                };
            }

            if (request.Service is { } service) Services[service.Id] = service;
            foreach (HealthCheck check in request.Checks ?? []) Checks[check.CheckId] = check;
            if (request.Check is { } single) Checks[single.CheckId] = single;
            _index++;
            return new(RpcResult<bool>.Ok(true));
        }
    }

    public ValueTask<RpcResult<bool>> DeregisterAsync(DeregisterRequest request)
    {
        lock (_gate)
        {
            Deregistrations.Add(request);
            if (FailDeregister(request) is { } error) return new(RpcResult<bool>.Fail(error));
            if (request.CheckId.Length > 0) Checks.Remove(request.CheckId);
            if (request.ServiceId.Length > 0)
            {
                Services.Remove(request.ServiceId);
                string[] removed = [.. Checks.Values.Where(c => c.ServiceId == request.ServiceId).Select(static c => c.CheckId)];
                foreach (string id in removed) Checks.Remove(id);
            }

            _index++;
            return new(RpcResult<bool>.Ok(true));
        }
    }

    public ValueTask<RpcResult<NodeServiceList>> NodeServicesAsync(NodeSpecificRequest request)
    {
        lock (_gate)
        {
            if (FailRead() is { } error) return new(RpcResult<NodeServiceList>.Fail(error));
            return new(RpcResult<NodeServiceList>.Ok(Node is null ? NodeServiceList.None : new NodeServiceList(Node, [.. Services.Values]), Meta()));
        }
    }

    public async ValueTask<RpcResult<IReadOnlyList<HealthCheck>>> NodeChecksAsync(NodeSpecificRequest request)
    {
        while (request.MinQueryIndex > 0)
        {
            lock (_gate)
            {
                if (_index > request.MinQueryIndex || FailRead() is not null) break;
            }

            await Task.Delay(5, request.Cancellation);
        }

        lock (_gate)
        {
            if (FailRead() is { } error) return RpcResult<IReadOnlyList<HealthCheck>>.Fail(error);
            return RpcResult<IReadOnlyList<HealthCheck>>.Ok([.. Checks.Values], Meta());
        }
    }

    private QueryMeta Meta() => new(_index, TimeSpan.Zero, true);
}
