using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the HTTPS API with certificates created by the <c>tls</c> command: CLI access and certificate reloading.</summary>
[Trait("Platform", "uses sockets")]
public sealed class HttpsTests : IAsyncLifetime
{
    private const string Ca = "consul-agent-ca.pem";
    private const string Server = "dc1-server-consul-0";
    private const string Client = "dc1-cli-consul-0";

    private readonly string _folder = Leftovers.NewFolder("https");
    private readonly int _port = Ports.Free();
    private Agent _agent = null!;

    public async ValueTask InitializeAsync()
    {
        await MakeAsync("ca", "create");
        await MakeAsync("cert", "create", "-server");
        await MakeAsync("cert", "create", "-cli");
        _agent = await Agent.StartAsync(new AgentOptions
        {
            Config = new JsonObject
            {
                ["disable_remote_exec"] = false,
                ["ports"] = new JsonObject { ["https"] = _port },
                ["verify_incoming_https"] = true,
                ["verify_outgoing"] = true,
                ["ca_file"] = GetPath(Ca),
                ["cert_file"] = GetPath($"{Server}.pem"),
                ["key_file"] = GetPath($"{Server}-key.pem"),
                // The watch also uses HTTPS, because the agent has it enabled.
                ["watches"] = new JsonArray(new JsonObject
                {
                    ["type"] = "key",
                    ["key"] = "watched",
                    ["args"] = new JsonArray("/bin/sh", "-c", $"cat > {GetPath("seen")}"),
                }),
            }.ToJsonString(),
        });
    }

    public ValueTask DisposeAsync()
    {
        _agent.Dispose();
        return default;
    }

    [Fact]
    public async Task Every_kind_of_command_works_over_https()
    {
        await ExpectAsync("Success! Data written to: a\n", "kv", "put", "a", "1");
        await ExpectAsync("1\n", "kv", "get", "a");
        Assert.Contains("\"Value\": \"MQ==\"", (await RunAsync("watch", "-type=key", "-key=a")).Out);
        Assert.Equal("locked\n", (await RunAsync("lock", "job", "echo locked")).Out);
        Assert.Contains("n1: executed", (await RunAsync("exec", "-wait=4s", "echo executed")).Out);
        Assert.StartsWith("Saved and verified snapshot", (await RunAsync("snapshot", "save", "state.tgz")).Out, StringComparison.Ordinal);
        await ExpectAsync("Restored snapshot\n", "snapshot", "restore", "state.tgz");
        await _agent.Api.Put("/v1/kv/watched", "2");
        await Until.True(() => File.Exists(GetPath("seen")) && File.ReadAllText(GetPath("seen")).Contains("\"Mg==\""), "the agent's own watch");
    }

    [Fact]
    public async Task CLI_explains_TLS_errors()
    {
        Dictionary<string, string> address = new() { ["CONSUL_HTTP_ADDR"] = $"127.0.0.1:{_port}", ["CONSUL_HTTP_SSL"] = "true" };
        CommandResult unknown = await CommandResult.Create(["kv", "get", "a"], address, _folder);
        Assert.Contains("x509: certificate signed by unknown authority", unknown.Error);
        string[] pair = [$"-client-cert={Client}.pem", $"-client-key={Client}-key.pem"];
        string directory = Directory.CreateDirectory(GetPath("authorities")).FullName;
        File.Copy(GetPath(Ca), Path.Combine(directory, "ca.pem"));
        CommandResult named = await CommandResult.Create(
            ["info", .. pair, $"-ca-path={directory}", "-tls-server-name=server.dc1.consul"], address, _folder);
        Assert.Equal((0, ""), (named.Exit, named.Error));
        CommandResult misnamed = await CommandResult.Create(["info", .. pair, $"-ca-file={Ca}", "-tls-server-name=other"], address, _folder);
        Assert.Contains("x509: certificate is valid for server.dc1.consul, localhost, not other", misnamed.Error);
        address["CONSUL_HTTP_SSL_VERIFY"] = "false";
        Assert.Equal(0, (await CommandResult.Create(["info", .. pair], address, _folder)).Exit);
        Assert.Contains("the agent may require a client certificate", (await CommandResult.Create(["info"], address, _folder)).Error);
        await Until.True(() => _agent.Output.Contains("tls: client didn't provide a certificate"), "the reason in the log");
    }

    [Fact]
    public async Task Certificate_replaced_on_disk_is_reloaded()
    {
        string before = await ShownAsync(_port);
        await MakeAsync("cert", "renew", $"{Server}.pem");
        File.Move(GetPath("dc1-server-consul-1.pem"), GetPath($"{Server}.pem"), overwrite: true);
        File.Move(GetPath("dc1-server-consul-1-key.pem"), GetPath($"{Server}-key.pem"), overwrite: true);
        await Until.True(async () => await ShownAsync(_port) != before, "the new certificate");
        using var renewed = X509CertificateLoader.LoadCertificateFromFile(GetPath($"{Server}.pem"));
        Assert.Equal(renewed.Thumbprint, await ShownAsync(_port));
        await using RpcPeer peer = await RpcPeer.ConnectAsync(_agent.ServerPort, RpcBytes.Tls);
        Assert.Equal(renewed.Thumbprint, (await peer.UpgradeAsync(certificate: null)).Thumbprint);
        await ExpectAsync("Success! Data written to: b\n", "kv", "put", "b", "1");
    }

    [Fact]
    public async Task Port_without_a_certificate_opens_when_a_reload_supplies_one()
    {
        int port = Ports.Free();
        JsonObject config = new()
        {
            ["ports"] = new JsonObject { ["https"] = port },
            ["watches"] = new JsonArray(
                new JsonObject { ["type"] = "nodes", ["args"] = new JsonArray("/bin/touch", GetPath("watch-ran")) }),
        };
        string without = config.ToJsonString();
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = without });
        await Until.True(() => agent.Output.Contains("ports.https is set without a certificate"), "the warning");
        await Until.True(() => File.Exists(GetPath("watch-ran")), "a watch, over HTTP");
        Assert.Equal(SocketError.ConnectionRefused, (await Assert.ThrowsAsync<SocketException>(() => ShownAsync(port))).SocketErrorCode);

        config["cert_file"] = GetPath($"{Server}.pem");
        config["key_file"] = GetPath($"{Server}-key.pem");
        await File.WriteAllTextAsync(agent.ConfigFile, config.ToJsonString());
        using (var other = new TcpListener(IPAddress.Loopback, port))
        {
            other.Start();
            Assert.StartsWith("Failed opening the HTTPS port: ", (await agent.Api.Put("/v1/agent/reload", "")).Expect(500).Text, StringComparison.Ordinal);
        }

        (await agent.Api.Put("/v1/agent/reload", "")).Expect(200);
        CommandResult written = await CommandResult.Create(["kv", "put", $"-http-addr=https://127.0.0.1:{port}", $"-ca-file={GetPath(Ca)}", "k", "v"]);
        Assert.Equal((0, ""), (written.Exit, written.Error));

        await File.WriteAllTextAsync(agent.ConfigFile, without);
        (await agent.Api.Put("/v1/agent/reload", "")).Expect(200);
        await Assert.ThrowsAsync<IOException>(() => ShownAsync(port));
        await Until.True(() => agent.Output.Contains("tls: no certificate is configured"), "the reason in the log");
    }

    [Fact]
    public async Task Failed_reload_keeps_the_previous_tls_settings()
    {
        JsonNode config = JsonNode.Parse(await File.ReadAllTextAsync(_agent.ConfigFile))!;
        config["verify_incoming_https"] = false;
        config["check"] = new JsonObject { ["name"] = "without a type" };
        await File.WriteAllTextAsync(_agent.ConfigFile, config.ToJsonString());
        Assert.Contains("Check is not valid", (await _agent.Api.Put("/v1/agent/reload", "")).Expect(500).Text);
        CommandResult anonymous = await CommandResult.Create(["info", $"-http-addr=https://127.0.0.1:{_port}", $"-ca-file={GetPath(Ca)}"]);
        Assert.Contains("the agent may require a client certificate", anonymous.Error);
    }

    private async Task MakeAsync(params string[] words)
    {
        CommandResult made = await CommandResult.Create(["tls", .. words], folder: _folder);
        Assert.Equal((0, ""), (made.Exit, made.Error));
    }

    private async Task ExpectAsync(string output, params string[] words) =>
        Assert.Equal(new CommandResult(0, output, ""), await RunAsync(words));

    private Task<CommandResult> RunAsync(params string[] words) => CommandResult.Create(
        words,
        new()
        {
            ["CONSUL_HTTP_ADDR"] = $"https://127.0.0.1:{_port}",
            ["CONSUL_CACERT"] = GetPath(Ca),
            ["CONSUL_CLIENT_CERT"] = GetPath($"{Client}.pem"),
            ["CONSUL_CLIENT_KEY"] = GetPath($"{Client}-key.pem"),
        },
        _folder);

    private string GetPath(string name) => Path.Combine(_folder, name);

    /// <summary>Returns the thumbprint of the certificate presented on a new connection.</summary>
    private async Task<string> ShownAsync(int port)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port));
        using X509Certificate2 own = X509Certificate2.CreateFromPemFile(GetPath($"{Client}.pem"), GetPath($"{Client}-key.pem"));
        await using var stream = new SslStream(new NetworkStream(socket));
        string thumbprint = "";
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            ClientCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true),
#pragma warning disable CA5359 // The test checks which certificate is presented, not whether it is trusted.
            RemoteCertificateValidationCallback = (_, certificate, _, _) =>
            {
                thumbprint = ((X509Certificate2)certificate!).Thumbprint;
                return true;
            },
#pragma warning restore CA5359
        });
        return thumbprint;
    }
}
