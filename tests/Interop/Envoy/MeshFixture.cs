using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Tests.Envoy;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Envoy;

/// <summary>A server that serves xDS.</summary>
internal sealed record MeshFixture(Agent Agent, int GrpcPort) : IDisposable
{
    public static async Task<MeshFixture> StartAsync(bool withPeering = false)
    {
        int port = Ports.Free();
        string config = withPeering
            ? $$"""{"connect": {"enabled": true}, "peering": {"enabled": true}, "ports": {"grpc": {{port}}, "grpc_tls": {{Ports.Free()}} } }"""
            : $$"""{"connect": {"enabled": true}, "ports": {"grpc": {{port}} } }""";
        return new MeshFixture(await Agent.StartAsync(new AgentOptions { Config = config }), port);
    }

    /// <summary>Connects as a proxy, and returns its resources as soon as every cluster and listener has what it refers to.</summary>
    public static async Task<List<ServedResource>> FetchAsync(int grpcPort, string proxyId, EnvoyVersion version)
    {
        using var client = new DeltaClient(new AdsTarget(grpcPort), proxyId) { Envoy = new Version(1, version.Minor, 0) };
        await client.FollowAsync();
        return
        [
            .. from type in ResourceType.All
               from resource in client[type.Url].Values
               select new ServedResource($"{proxyId} {type.Message.Split('.')[^1]} {resource.Name}", type.Message, resource.Encoded),
        ];
    }

    public void Dispose() => Agent.Dispose();
}

/// <param name="Label">Identifies the resource in failure messages.</param>
internal sealed record ServedResource(string Label, string Message, byte[] Encoded)
{
    public JsonObject Decode() => ProtoDecoder.Decode(Message, Encoded);
}
