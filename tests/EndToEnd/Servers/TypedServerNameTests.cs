using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>CLI commands verify the agent's certificate against the configured server name, and explain certificate errors.</summary>
public sealed class TypedServerNameTests : IDisposable
{
    private readonly TestCa _ca = new();
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly X509Certificate2 _certificate;
    private readonly string _caFile = Path.Combine(Leftovers.NewFolder("authority"), "ca.pem");
    private readonly List<string> _requestedNames = [];

    public TypedServerNameTests()
    {
        _certificate = _ca.Issue("server", ["svc.example"]);
        File.WriteAllText(_caFile, _ca.Pem);
        _listener.Start();
        _ = ServeAsync();
    }

    private string Address => $"https://{_listener.LocalEndpoint}";

    public void Dispose()
    {
        _listener.Dispose();
        _certificate.Dispose();
        _ca.Dispose();
    }

    [Fact]
    public async Task Server_name_from_a_flag_or_variable_is_sent_as_SNI_and_verified()
    {
        Assert.Equal(new CommandResult(0, "dc1\n", ""), await Run("-tls-server-name=svc.example"));
        Dictionary<string, string> variables = new() { ["CONSUL_HTTP_ADDR"] = Address, ["CONSUL_CACERT"] = _caFile, ["CONSUL_TLS_SERVER_NAME"] = "svc.example" };
        Assert.Equal(new CommandResult(0, "dc1\n", ""), await CommandResult.Create(["catalog", "datacenters"], variables));
        Assert.Equal(["svc.example", "svc.example"], _requestedNames);
    }

    [Fact]
    public async Task Wrong_certificate_is_explained()
    {
        Assert.EndsWith(": x509: certificate is valid for svc.example, not other.example\n", (await Run("-tls-server-name=other.example")).Error);
        Assert.EndsWith(": x509: cannot validate certificate for 127.0.0.1 because it doesn't contain any IP SANs\n", (await Run()).Error);
        using var stranger = new TestCa();
        File.WriteAllText(_caFile, stranger.Pem);
        Assert.Contains(": x509: certificate signed by unknown authority (set -ca-file", (await Run("-tls-server-name=svc.example")).Error);
    }

    [Fact]
    public async Task Port_without_tls_is_explained()
    {
        using Agent agent = await Agent.StartAsync();
        CommandResult result = await CommandResult.Create(["catalog", "datacenters", $"-http-addr=https://{agent.HttpAddress}"]);
        Assert.EndsWith(": tls: handshake failed; the port does not use TLS, or the client certificate is not accepted\n", result.Error);
    }

    private Task<CommandResult> Run(params string[] flags) =>
        CommandResult.Create(["catalog", "datacenters", $"-http-addr={Address}", $"-ca-file={_caFile}", .. flags]);

    private async Task ServeAsync()
    {
        try
        {
            while (true) await RespondAsync(await _listener.AcceptTcpClientAsync());
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The test is over.
        }
    }

    private async Task RespondAsync(TcpClient client)
    {
        using (client)
        await using (var stream = new SslStream(client.GetStream()))
        {
            try
            {
                await stream.AuthenticateAsServerAsync((_, hello, _, _) =>
                {
                    _requestedNames.Add(hello.ServerName);
                    return ValueTask.FromResult(new SslServerAuthenticationOptions { ServerCertificate = _certificate });
                }, null);
                using var reader = new StreamReader(stream, leaveOpen: true);
                while (await reader.ReadLineAsync() is { Length: > 0 }) continue;
                await stream.WriteAsync(Encoding.ASCII.GetBytes("HTTP/1.1 200 OK\r\nContent-Length: 7\r\nConnection: close\r\n\r\n[\"dc1\"]"));
            }
            catch (Exception ex) when (ex is IOException or AuthenticationException)
            {
                // The command does not trust this server.
            }
        }
    }
}
