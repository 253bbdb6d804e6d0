using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Tests.Mesh;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Replays the recorded Connect HTTP exchanges that require full agents.</summary>
public sealed class MeshConversationTests
{
    private const string Entries = """
        {"connect":{"enabled":true},"primary_datacenter":"dc1","config_entries":{"bootstrap":[
          {"Kind":"proxy-defaults","Name":"global","Config":{"local_connect_timeout_ms":3000},"MeshGateway":{"Mode":"local"}},
          {"Kind":"service-defaults","Name":"api","Protocol":"http"}]}}
        """;

    [Fact]
    public async Task Secondary_datacenter_responds_like_Consul()
    {
        using Agent primary = await Agent.StartAsync(new AgentOptions { Config = Entries });
        using Agent secondary = await Agent.StartAsync(new AgentOptions
        {
            Config = """{"connect":{"enabled":true},"datacenter":"dc2","primary_datacenter":"dc1"}""",
            Flags = [$"-retry-join-wan=127.0.0.1:{primary.WanPort}", "-retry-interval-wan=1s"],
        });
        // The CA's retry backoff grows while the primary datacenter is still unknown.
        await Until.True(async () => (await secondary.Api.Get("/v1/connect/ca/roots")).Text.Contains("RootCert", StringComparison.Ordinal), "roots", 2 * Until.Deadline);
        Assert.Equal(19, await ReplayAsync(secondary, "http-secondary-dc"));
        string chain = (await secondary.Api.Get("/v1/agent/connect/ca/leaf/web")).Json.GetProperty("CertPEM").GetString()!;
        Assert.Equal(2, chain.AsSpan().Count("BEGIN CERTIFICATE"));
    }

    [Fact]
    public async Task Agent_with_Connect_disabled_responds_like_Consul()
    {
        using Agent agent = await Agent.StartAsync();
        Assert.Equal(24, await ReplayAsync(agent, "http-connect-disabled"));
    }

    [Fact]
    public async Task ACL_enforcement_matches_Consul()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            NodeName = "s1",
            Config = $$"""
                {"connect":{"enabled":true},"acl":{"enabled":true,"default_policy":"deny",
                 "tokens":{"master":"{{ClosedCluster.Manager[6..]}}","agent":"{{ClosedCluster.Manager[6..]}}"} } }
                """,
        });
        Assert.Equal(74, await ReplayAsync(agent, "http-acl"));
    }

    /// <summary>Which queries stay blocked is observable only internally, so that is tested against an in-process server.</summary>
    [Fact]
    public async Task Writes_wake_the_same_blocking_queries_as_in_Consul()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = Entries });
        await FillAsync(agent.Api);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        List<string> reads = [.. RecordedWrite.Reads];
        foreach (RecordedWrite write in RecordedWrite.All)
        {
            string body = write.Body.Replace("(EC PRIVATE KEY left out)", key.ExportECPrivateKeyPem().ReplaceLineEndings("\\n"), StringComparison.Ordinal);
            // Leaf certificates are reissued at a random time after a root rotation.
            if (body != write.Body) reads.Remove("/v1/agent/connect/ca/leaf/web");
            await Until.True(
                async () => (await agent.Api.Get("/v1/agent/connect/ca/roots")).Index == (await agent.Api.Get("/v1/connect/ca/roots")).Index,
                "the last roots in the agent's cache");
            var before = new Dictionary<string, AgentResponse>();
            foreach (string path in reads) before[path] = await agent.Api.Get(path);
            using var waiter = new Api($"http://{agent.HttpAddress}");
            var waiting = write.Woke.ToDictionary(static path => path, path => waiter.Get(RecordedWrite.Waiting(path, before[path].Index)));
            (await agent.Api.Send(write.Method, write.Target, Encoding.UTF8.GetBytes(body))).Expect(200);
            if (body.Contains("proxy-defaults", StringComparison.Ordinal)) await ProxiesHaveAsync(agent.Api, 3500);
            foreach (string path in reads)
            {
                string now = (await agent.Api.Get(path)).Text;
                if (!waiting.TryGetValue(path, out Task<AgentResponse>? read))
                {
                    Assert.Equal($"{write.Name}: {path} {before[path].Text}", $"{write.Name}: {path} {now}");
                }
                else if (now != before[path].Text || path.EndsWith("/roots", StringComparison.Ordinal))
                {
                    await Until.True(() => read.IsCompleted, $"{write.Name} wakes {path}");
                    Assert.True((await read).Index > before[path].Index, $"{write.Name} moves the index of {path}");
                }
            }
        }
    }

    /// <summary>Registers the services and gateways that the recorded agent had.</summary>
    private static async Task FillAsync(Api api)
    {
        await ShowsAsync(api, "/v1/health/node/n1", "serfHealth");
        await ShowsAsync(api, "/v1/catalog/node/n1", "lan_ipv4");
        await ShowsAsync(api, "/v1/config/service-defaults/api", "\"http\"");
        await Until.True(
            async () => (await api.Put("/v1/connect/intentions/exact?source=web&destination=db", """{"Action":"allow"}""")).Status == 200, "intentions");
        const string Sidecar = """ "Connect":{"SidecarService":{"Checks":[{"Name":"t","TTL":"24h","Status":"passing"}]}} """;
        foreach ((string name, string more) in new[] { ("web", Sidecar), ("db", Sidecar), ("ing", "\"Kind\":\"ingress-gateway\""), ("mg", "\"Kind\":\"mesh-gateway\"") })
            (await api.Put("/v1/agent/service/register", $$"""{"Name":"{{name}}","Port":7000,{{more}} }""")).Expect(200);
        (await api.Put("/v1/config", """{"Kind":"terminating-gateway","Name":"term","Services":[{"Name":"ext"},{"Name":"legacy"}]}""")).Expect(200);
        (await api.Put("/v1/config", """
            {"Kind":"ingress-gateway","Name":"ing","Listeners":[
              {"Port":9000,"Protocol":"tcp","Services":[{"Name":"db"}]},{"Port":9002,"Protocol":"http","Services":[{"Name":"*"}]}]}
            """)).Expect(200);
        await ProxiesHaveAsync(api, 3000);
    }

    private static async Task ProxiesHaveAsync(Api api, int timeout)
    {
        foreach (string path in (string[])["health/connect/web", "health/connect/db", "health/ingress/db", "internal/federation-states"])
            await ShowsAsync(api, "/v1/" + path, $"\"local_connect_timeout_ms\":{timeout}");
    }

    private static Task ShowsAsync(Api api, string path, string part) =>
        Until.True(async () => (await api.Get(path)).Text.Contains(part, StringComparison.Ordinal), $"{part} in {path}");

    /// <summary>
    /// Replays a recording. Each request is retried until its response matches, because leader election and replication are asynchronous.
    /// </summary>
    private static async Task<int> ReplayAsync(Agent agent, string file)
    {
        var secrets = new Dictionary<string, string>();
        int requestCount = 0;
        foreach (MeshExchange recorded in MeshExchange.Read(file))
        {
            string target = recorded.Token is not { } token ? recorded.Target
                : $"{recorded.Target}{(recorded.Target.Contains('?') ? '&' : '?')}token={secrets.GetValueOrDefault(token, token)}";
            AgentResponse response = null!;
            try
            {
                await Until.True(
                    async () =>
                    {
                        response = await agent.Api.Send(
                            new HttpMethod(recorded.Method), target, Encoding.UTF8.GetBytes(recorded.Body ?? ""));
                        // Policies and tokens are only setup, so their response bodies are not compared.
                        return response.Status == recorded.Status && (target.StartsWith("/v1/acl/", StringComparison.Ordinal)
                            || MeshResponse.Constant(response.Text) == MeshResponse.Constant(recorded.Response));
                    },
                    recorded.Location);
            }
            catch (TimeoutException)
            {
                Assert.Fail($"{recorded.Location} {target}\n{recorded.Status} {MeshResponse.Constant(recorded.Response)}\n{response.Status} {MeshResponse.Constant(response.Text)}");
            }

            if (recorded.Target == "/v1/acl/token") secrets.Add(GetSecret(recorded.Response), GetSecret(response.Text));
            requestCount++;
        }

        return requestCount;
    }

    private static string GetSecret(string token) => JsonElement.Parse(token).GetProperty("SecretID").GetString()!;
}
