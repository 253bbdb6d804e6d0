using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Catalog;

/// <summary>A stub catalog service that returns preset results and records the last request.</summary>
internal sealed class StubCatalog
{
    public StubCatalog() => Calls = new MethodTable()
        .Serve(CatalogMethods.Register, RegisterAsync)
        .Serve(CatalogMethods.Deregister, DeregisterAsync)
        .Serve(CatalogMethods.ListDatacenters, _ => Respond<IReadOnlyList<string>>(["dc1"]))
        .Serve(CatalogMethods.ListNodes, request => Query(request, Nodes))
        .Serve(CatalogMethods.ListServices, request => Query(request, Services))
        .Serve(CatalogMethods.ServiceNodes, request => Query(request, Instances))
        .Serve(CatalogMethods.NodeServiceList, request => Query(request, NodeServices))
        .AsServices();

    public RpcServices Calls { get; }

    public QueryMeta Meta { get; set; } = new(7, TimeSpan.Zero, knownLeader: true);

    public string? Error { get; set; }

    public IReadOnlyList<Node> Nodes { get; set; } = [];

    public IReadOnlyList<ServiceTags> Services { get; set; } = [];

    public IReadOnlyList<ServiceInstance> Instances { get; set; } = [];

    public NodeServiceList NodeServices { get; set; } = NodeServiceList.None;

    public QueryRequest? LastRequest { get; private set; }

    public RegisterRequest? Registered { get; private set; }

    public DeregisterRequest? Deregistered { get; private set; }

    private ValueTask<RpcResult<bool>> RegisterAsync(RegisterRequest request)
    {
        Registered = request;
        return Respond(true);
    }

    private ValueTask<RpcResult<bool>> DeregisterAsync(DeregisterRequest request)
    {
        Deregistered = request;
        return Respond(true);
    }

    private ValueTask<RpcResult<T>> Query<T>(QueryRequest request, T value)
    {
        LastRequest = request;
        return Respond(value);
    }

    private ValueTask<RpcResult<T>> Respond<T>(T value) => new(Error is null ? RpcResult<T>.Ok(value, Meta) : RpcResult<T>.Fail(Error));
}

/// <summary>A stub health service that returns preset results and records the last request.</summary>
internal sealed class StubHealth
{
    public StubHealth() => Calls = new MethodTable()
        .Serve(HealthMethods.ChecksInState, request => Query(request, Checks))
        .Serve(HealthMethods.NodeChecks, request => Query(request, Checks))
        .Serve(HealthMethods.ServiceChecks, request => Query(request, Checks))
        .Serve(HealthMethods.ServiceNodes, request => Query(request, Instances))
        .AsServices();

    public RpcServices Calls { get; }

    public string? Error { get; set; }

    public IReadOnlyList<HealthCheck> Checks { get; set; } = [];

    public IReadOnlyList<CheckServiceNode> Instances { get; set; } = [];

    public QueryRequest? LastRequest { get; private set; }

    private ValueTask<RpcResult<T>> Query<T>(QueryRequest request, T value)
    {
        LastRequest = request;
        var meta = new QueryMeta(7, TimeSpan.FromMilliseconds(12), knownLeader: true);
        return new(Error is null ? RpcResult<T>.Ok(value, meta) : RpcResult<T>.Fail(Error));
    }
}
