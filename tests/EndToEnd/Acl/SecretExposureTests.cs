using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A running agent reveals neither secrets nor names that the token may not read, and callers cannot forge log lines.</summary>
public sealed class SecretExposureTests
{
    private const string Root = "11111111-2222-4333-8444-555555555555";
    private const string JoinSecret = "j0in-s3cr3t";

    private const string Config = $$"""
        {"log_level":"debug","retry_join":["provider=vsphere secret_access_key={{JoinSecret}}"],
         "acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"{{Root}}","agent":"{{Root}}"} } }
        """;

    [Fact]
    public async Task Top_log_metrics_and_self_show_no_secrets()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = Config });
        await Until.True(async () => (await agent.Api.Get($"/v1/health/node/n1?token={Root}")).Text.Contains("passing", StringComparison.Ordinal), "the node");
        await CreateAsync(HttpMethod.Put, "acl/policy", """{"Name":"viewer","Rules":"operator = \"read\"\nkey_prefix \"public/\" { policy = \"read\" }"}""", "ID");
        string viewer = await CreateAsync(HttpMethod.Put, "acl/token", """{"Policies":[{"Name":"viewer"}]}""", "SecretID");
        string session = await CreateAsync(HttpMethod.Put, "session/create", "{}", "ID");
        string query = await CreateAsync(HttpMethod.Post, "query", $$"""{"Session":"{{session}}","Token":"{{Root}}","Service":{"Service":"billing"} }""", "ID");

        string report = "";
        await Until.True(
            async () =>
            {
                Task<AgentResponse> top = agent.Api.Get($"/v1/agent/top?seconds=1&token={viewer}");
                while (!top.IsCompleted) await SendRequestsAsync();
                report = string.Join('\n', (await top).Expect(200).Json.GetProperty("Paths").EnumerateArray().Select(static row => row.GetProperty("Name").GetString()));
                return report.Split('\n').Length >= 7;
            },
            "a report with every request");
        Assert.Equal(
            [
                "GET /v1/acl/info/<hidden>", "GET /v1/health/service/<hidden>", "GET /v1/kv/<hidden>", "GET /v1/kv/public/motd",
                "GET /v1/query/<hidden>/execute", "PUT /v1/kv/<hidden>", "PUT /v1/session/renew/<hidden>",
            ],
            report.Split('\n').Order(StringComparer.Ordinal));

        await Until.True(() => agent.Output.Contains("url=/v1/session/renew/<hidden>?token=<hidden>"), "the request log");
        await Until.True(() => agent.Output.Contains("address=\"provider=vsphere secret_access_key=hidden\""), "the join error");
        string shown = agent.Output.Text + (await agent.Api.Get($"/v1/agent/self?token={Root}")).Expect(200).Text
            + (await agent.Api.Get($"/v1/agent/metrics?token={Root}")).Expect(200).Text;
        Assert.All([Root, viewer, session, query, JoinSecret], secret => Assert.DoesNotContain(secret, shown, StringComparison.Ordinal));

        async Task<string> CreateAsync(HttpMethod method, string path, string body, string field)
        {
            JsonElement created = (await agent.Api.Send(method, $"/v1/{path}?token={Root}", new StringContent(body))).Expect(200).Json;
            return created.GetProperty(field).GetString()!;
        }

        async Task SendRequestsAsync()
        {
            foreach (string path in (string[])[$"acl/info/{Root}", $"query/{query}/execute", "kv/merger-plan", "kv/public/motd", "health/service/billing"])
                await agent.Api.Get($"/v1/{path}?token={Root}");
            (await agent.Api.Put($"/v1/session/renew/{session}?token={Root}")).Expect(200);
            (await agent.Api.Put($"/v1/kv/lock?acquire={session}&token={Root}")).Expect(200);
        }
    }

    [Fact]
    public async Task Debug_capture_log_and_audit_log_show_neither_Vault_credentials_nor_gateway_keys()
    {
        const string VaultToken = "hvs.t0ken", SecretId = "s3cret-id";
        string vault = $"http://127.0.0.1:{Ports.Free()}";
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = $$"""
                {"log_level":"trace","connect":{"enabled":true,"ca_provider":"vault",
                 "ca_config":{"address":"{{vault}}","token":"{{VaultToken}}","root_pki_path":"root","intermediate_pki_path":"int"} } }
                """,
            Flags = ["""-hcl=audit { enabled = true sink "file" { type = "file" path = "audit.json" } }"""],
        });
        await Until.True(() => agent.Output.Contains("cannot reach Vault"), "the CA's error");
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        string key = certificate.GetECDsaPrivateKey()!.ExportECPrivateKeyPem(), capture = Path.Combine(agent.Folder, "capture");
        await MonitorTests.WatchAsync(agent, ["debug", "-archive=false", $"-output={capture}"], SendSecretsAsync, Signal.Interrupt);
        agent.Send(Signal.Interrupt);
        await agent.WaitForExit();

        string[] files = [.. Directory.GetFiles(capture, "*", SearchOption.AllDirectories), .. Directory.GetFiles(agent.Folder, "audit-*.json")];
        string shown = agent.Output.Text + string.Concat(files.Select(File.ReadAllText));
        Assert.All(["\"ConnectCAProvider\"", "Consul agent running!", "inline-certificate"], text => Assert.Contains(text, shown, StringComparison.Ordinal));
        Assert.All([VaultToken, SecretId, key.Split('\n')[1]], secret => Assert.DoesNotContain(secret, shown, StringComparison.Ordinal));

        async Task<bool> SendSecretsAsync(ProcessOutput debug)
        {
            if (!debug.Contains("==> Capture successful ")) return false;
            (await agent.Api.Put("/v1/connect/ca/configuration", $$"""
                {"Provider":"vault","Config":{"Address":"{{vault}}","RootPKIPath":"root","IntermediatePKIPath":"int",
                 "AuthMethod":{"Type":"approle","Params":{"role_id":"the-role","secret_id":"{{SecretId}}"} } } }
                """)).Expect(500);
            (await PutCertificateAsync(key)).Expect(200);
            Assert.Contains("value: '<hidden>'", (await PutCertificateAsync(key.Split('\n'))).Expect(400).Text, StringComparison.Ordinal);
            (await agent.Api.Get("/v1/config/inline-certificate/site")).Expect(200);
            (await agent.Api.Get("/v1/connect/ca/configuration")).Expect(200);
            return true;
        }

        Task<AgentResponse> PutCertificateAsync(object privateKey) => agent.Api.Put("/v1/config", JsonSerializer.Serialize(
            new { Kind = "inline-certificate", Name = "site", Certificate = certificate.ExportCertificatePem(), PrivateKey = privateKey }));
    }

    [Fact]
    public async Task Caller_without_a_token_cannot_forge_log_lines()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = Config });
        await agent.Api.Get("/v1/catalog/nodes?dc=" + Uri.EscapeDataString("x\n2026-01-01T00:00:00.000Z [INFO]  agent: forged\n\u001b[2J"));
        await Until.True(() => agent.Output.Contains(@"x\n2026-01-01T00:00:00.000Z [INFO]  agent: forged\n\x1b[2J"), "the escaped name");
        Assert.DoesNotContain("\n2026-01-01T00", agent.Output.Text, StringComparison.Ordinal);
        Assert.DoesNotContain('\u001b', agent.Output.Text);
    }
}
