using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults.Mesh;

/// <summary>The requests that the mesh workloads share.</summary>
internal static class MeshRequests
{
    /// <summary>A client that changes something soon gives up, so that it also writes while the faults last.</summary>
    public static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(2);

    public static ApiRequest Register(object service) =>
        ApiRequest.PutJson("catalog/register", new { Node = Deployment.ExternalNode, SkipNodeUpdate = true, Service = service });

    /// <summary>Registers a sidecar that has no agent.</summary>
    public static ApiRequest RegisterSidecar(string id, string service, int port, object[]? upstreams = null, string mode = "")
    {
        var proxy = new { DestinationServiceName = service, LocalServicePort = 8080, Upstreams = upstreams, Mode = mode };
        return Register(new { Kind = "connect-proxy", ID = id, Service = $"{service}-sidecar-proxy", Port = port, Proxy = proxy });
    }

    public static ApiRequest PutEntry(object entry) => ApiRequest.PutJson("config", entry);

    /// <summary>Creates a token with a service identity, as a dataplane's login does.</summary>
    public static async Task<(string Accessor, string Secret)> CreateTokenAsync(this Round round, string service, string? policy = null)
    {
        object[] identities = [new { ServiceName = service }], policies = policy is null ? [] : [new { Name = policy }];
        ApiResponse response =
            await round.RetryAsync(ApiRequest.PutJson("acl/token", new { ServiceIdentities = identities, Policies = policies }));
        return (response.Json.GetProperty("AccessorID").GetString()!, response.Json.GetProperty("SecretID").GetString()!);
    }

    /// <summary>Returns the leader's current result.</summary>
    public static async Task<JsonElement> ReadAsync(this Round round, string path) =>
        (await round.RetryAsync(ApiRequest.Get($"{path}?consistent"))).Json;
}
