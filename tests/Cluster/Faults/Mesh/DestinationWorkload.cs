using System.Text;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults.Mesh;

/// <summary>
/// Changes the address and the intention of a destination behind a terminating gateway. The gateway and a transparent sidecar must converge
/// on the stored entries: the sidecar has a route to the gateway, and the gateway admits the sidecar, only while the intention allows it.
/// </summary>
internal sealed class DestinationWorkload(Round round) : Workload
{
    private const int GatewayPort = 8443;

    private readonly string _destination = $"{round.Name}-outside", _gateway = $"{round.Name}-egress", _source = $"{round.Name}-caller";
    private Dataplane _gatewayProxy = null!, _sidecar = null!;
    private int _lastNumber;

    public override async Task StartAsync()
    {
        ApiRequest[] requests =
        [
            SetAddress(), SetIntention("allow"),
            MeshRequests.PutEntry(new { Kind = "terminating-gateway", Name = _gateway, Services = new[] { new { Name = _destination } } }),
            MeshRequests.Register(new { Kind = "terminating-gateway", ID = _gateway, Service = _gateway, Port = GatewayPort }),
            MeshRequests.RegisterSidecar(_source, _source, 20_000, mode: "transparent"),
            ApiRequest.PutJson("acl/policy", new { Name = _gateway, Rules = $$"""service "{{_destination}}" { policy = "write" }""" }),
        ];
        foreach (ApiRequest request in requests) await round.RetryAsync(request);
        _gatewayProxy = await StartDataplaneAsync(_gateway, round.Leader, policy: _gateway);
        _sidecar = await StartDataplaneAsync(_source, round.Deployment.Replica, policy: null);
        await CheckAsync();
        round.Repeat(1.5, random =>
        {
            ApiRequest change = random.Next(2) == 0 ? SetAddress() : SetIntention(random.Pick(["allow", "deny"]));
            return round.SendAsync(random, change with { Timeout = MeshRequests.ChangeTimeout });
        });
    }

    public override Task CheckAsync() =>
        round.UntilAsync(IsCurrentAsync, $"{_gatewayProxy} and {_sidecar} have the stored address and intention");

    private static bool HasListenerWith(Dataplane dataplane, string text) =>
        dataplane.Held.Listeners.Any(listener => listener.Encoded.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);

    private async Task<Dataplane> StartDataplaneAsync(string service, ClusterAgent server, string? policy)
    {
        string token = (await round.CreateTokenAsync(service, policy)).Secret;
        var dataplane = new Dataplane(round, service, token, Array.IndexOf(round.Deployment.Servers, server));
        dataplane.Start(_ => ReportProgress());
        return dataplane;
    }

    private ApiRequest SetAddress()
    {
        var destination = new { Addresses = new[] { $"host-{++_lastNumber}.example" }, Port = 443 };
        return MeshRequests.PutEntry(new { Kind = "service-defaults", Name = _destination, Destination = destination });
    }

    private ApiRequest SetIntention(string action) => MeshRequests.PutEntry(
        new { Kind = "service-intentions", Name = _destination, Sources = new[] { new { Name = _source, Action = action } } });

    private async Task<bool> IsCurrentAsync()
    {
        JsonElement destination = (await round.ReadAsync($"config/service-defaults/{_destination}")).GetProperty("Destination");
        JsonElement source = (await round.ReadAsync($"config/service-intentions/{_destination}")).GetProperty("Sources")[0];
        string cluster = $"destination.{destination.GetProperty("Addresses")[0].GetString()!.Replace('.', '-')}.{_destination}.";
        bool isAllowed = source.GetProperty("Action").ValueEquals("allow");
        return HasListenerWith(_gatewayProxy, cluster) && HasListenerWith(_gatewayProxy, $"svc/{_source}") == isAllowed
            && HasListenerWith(_sidecar, isAllowed ? cluster : _destination) == isAllowed
            && _sidecar.Held.Ports.SequenceEqual(isAllowed ? [GatewayPort] : []);
    }
}
