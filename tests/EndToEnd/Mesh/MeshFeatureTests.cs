using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Follows access logs, permissive mutual TLS, JWT requirements and destinations from their config entries to the proxies.</summary>
public sealed class MeshFeatureTests
{
    [Fact]
    public async Task Config_entries_reach_running_proxies()
    {
        int port = Ports.Free();
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = $$"""{"connect":{"enabled":true},"ports":{"grpc":{{port}} } }""" });
        await WriteAsync("""{"Kind":"mesh","AllowEnablingPermissiveMutualTLS":true}""");
        await RegisterAsync("""{"Kind":"terminating-gateway","Name":"tgw","Port":8443}""");
        await RegisterAsync("""
            {"Kind":"connect-proxy","Name":"web-proxy","Port":21000,
             "Proxy":{"DestinationServiceName":"web","DestinationServiceID":"web","LocalServicePort":8080,"Mode":"transparent"}}
            """);
        using var sidecar = new DeltaClient(new AdsTarget(port), "web-proxy");
        using var gateway = new DeltaClient(new AdsTarget(port), "tgw");
        await sidecar.FollowAsync();

        await WriteAsync("""{"Kind":"proxy-defaults","Name":"global","AccessLogs":{"Enabled":true,"TextFormat":"%DURATION% ms"}}""");
        await WriteAsync("""{"Kind":"service-defaults","Name":"web","Protocol":"http","MutualTLSMode":"permissive"}""");
        await WriteProviderAsync("first-issuer");
        await WriteAsync("""{"Kind":"service-intentions","Name":"web","JWT":{"Providers":[{"Name":"IDP"}]},"Sources":[{"Name":"a","Action":"allow"}]}""");
        await ExpectAsync(sidecar, "%DURATION% ms", "permissive_public_listener", "first-issuer");
        Assert.Contains("%DURATION% ms", (await agent.Run("connect", "envoy", "-bootstrap", "-proxy-id=web-proxy")).Out, StringComparison.Ordinal);
        await WriteProviderAsync("second-issuer");
        await ExpectAsync(sidecar, "second-issuer");

        // The built-in proxy relies on this endpoint, and neither sees a request.
        AgentResponse decision = await agent.Api.Send(HttpMethod.Post, "/v1/agent/connect/authorize", """
            {"Target":"web","ClientCertURI":"spiffe://11111111-2222-3333-4444-555555555555.consul/ns/default/dc/dc1/svc/a"}
            """u8.ToArray());
        Assert.False(decision.Json.GetProperty("Authorized").GetBoolean());

        await WriteAsync("""{"Kind":"terminating-gateway","Name":"tgw","Services":[{"Name":"*"}]}""");
        await WriteAsync("""{"Kind":"service-defaults","Name":"ext","Destination":{"Addresses":["192.0.2.1"],"Port":443}}""");
        await ExpectAsync(gateway, "destination.192-0-2-1.ext.", "%DURATION% ms");
        await ExpectAsync(sidecar, "destination.192-0-2-1.ext.");
        await sidecar.FollowAsync(() => sidecar[DeltaClient.Endpoints].Values.Any(
            static one => one.Name.StartsWith("destination.", StringComparison.Ordinal) && DeltaClient.GetPorts(one) is [8443]));
        Assert.DoesNotContain("no effect", agent.Output.Text, StringComparison.Ordinal);

        Task WriteAsync(string entry) => Until.True(async () => (await agent.Api.Put("/v1/config", entry)).Status == 200, $"the agent accepts {entry}");

        Task WriteProviderAsync(string issuer) =>
            WriteAsync($$"""{"Kind":"jwt-provider","Name":"idp","Issuer":"{{issuer}}","JSONWebKeySet":{"Local":{"Filename":"/keys"} } }""");

        async Task RegisterAsync(string service) => (await agent.Api.Put("/v1/agent/service/register", service)).Expect(200);
    }

    /// <summary>Follows the stream until one listener contains all the texts.</summary>
    private static Task ExpectAsync(DeltaClient proxy, params string[] texts) => proxy.FollowAsync(() => proxy[DeltaClient.Listeners].Values
        .Any(listener => texts.All(text => Encoding.Latin1.GetString(listener.Encoded).Contains(text, StringComparison.Ordinal))));
}
