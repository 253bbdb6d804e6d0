using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Envoy;

/// <summary>Sends requests through two Envoy sidecars. The agent's HTTP API serves as the destination's application.</summary>
public sealed class RealEnvoyTests
{
    private const int NoResponse = 0;

    [PeerTheory(EnvoyProgram.Name)]
    [InlineData("tcp", NoResponse)]
    [InlineData("http", 403)]
    public async Task Traffic_is_allowed_and_then_denied_by_an_intention(string protocol, int denied)
    {
        using MeshFixture mesh = await MeshFixture.StartAsync();
        Api api = mesh.Agent.Api;
        int upstreamPort = Ports.Free();
        await MeshScenario.WriteEntryAsync(api, $$"""{"Kind": "service-defaults", "Name": "api", "Protocol": "{{protocol}}"}""");
        await WriteIntentionAsync(api, "allow");
        await RegisterAsync(api, "api", mesh.Agent.HttpPort, upstreams: "");
        await RegisterAsync(api, "web", Ports.Free(), $$"""{"DestinationName": "api", "LocalBindPort": {{upstreamPort}} }""");
        using var destination = new EnvoyProgram(mesh.Agent, "api");
        using var source = new EnvoyProgram(mesh.Agent, "web");

        await WaitForStatusAsync(200);
        await WriteIntentionAsync(api, "deny");
        await WaitForStatusAsync(denied);
        // Shows that the intention, and not a failed proxy, stopped the traffic.
        await WriteIntentionAsync(api, "allow");
        await WaitForStatusAsync(200);
        Assert.DoesNotContain(" rejected: ", source.Output.Text + destination.Output.Text, StringComparison.Ordinal);

        Task WaitForStatusAsync(int status) => Until.True(
            async () => await GetStatusAsync(upstreamPort) == status,
            () => $"the status is {status}\nweb: {source.Output.Text}\napi: {destination.Output.Text}\nagent: {mesh.Agent.Output.Text}");
    }

    private static async Task RegisterAsync(Api api, string service, int port, string upstreams)
    {
        string definition = $$"""
            {"Name": "{{service}}", "Address": "127.0.0.1", "Port": {{port}}, "Connect": {"SidecarService": {"Port": {{Ports.Free()}},
             "Check": {"TTL": "1h", "Status": "passing"}, "Proxy": {"Upstreams": [{{upstreams}}] } } } }
            """;
        (await api.Put("/v1/agent/service/register", definition)).Expect(200);
    }

    private static Task WriteIntentionAsync(Api api, string action) => MeshScenario.WriteEntryAsync(
        api, $$"""{"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Action": "{{action}}"}]}""");

    /// <summary>Uses a new connection, because an intention does not affect established TCP connections immediately.</summary>
    private static async Task<int> GetStatusAsync(int port)
    {
        using var client = new Api($"http://127.0.0.1:{port}");
        try
        {
            return (await client.Get("/v1/status/leader")).Status;
        }
        catch (HttpRequestException)
        {
            return NoResponse;
        }
    }
}
