using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests which certificates an HTTPS check accepts when the host trusts the CA.</summary>
[Trait("Platform", "uses sockets")]
public sealed class CheckTlsTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly TestCa _ca = new();
    private readonly X509Certificate2 _certificate;

    public CheckTlsTests()
    {
        _certificate = _ca.Issue("other.test", ["web.test"]);
        _listener.Start();
        _ = AcceptAsync();
    }

    public void Dispose()
    {
        _listener.Dispose();
        _ca.Dispose();
    }

    [Fact]
    public async Task Certificate_must_match_the_server_name_of_the_check()
    {
        string folder = Leftovers.NewFolder("authority"), trusted = Path.Combine(folder, "ca.pem");
        File.WriteAllText(trusted, _ca.Pem);
        string https = $"\"http\":\"https://{_listener.LocalEndpoint}/\",\"interval\":\"1s\"";
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            // The first run would otherwise also load all of the host's CAs.
            Environment = new() { ["SSL_CERT_FILE"] = trusted, ["SSL_CERT_DIR"] = folder },
            Config = $$$"""
                {"checks":[{"id":"named","name":"a",{{{https}}},"tls_server_name":"web.test"},
                    {"id":"misnamed","name":"b",{{{https}}},"tls_server_name":"other.test"},
                    {"id":"unnamed","name":"c",{{{https}}},"header":{"Host":["web.test"]}},
                    {"id":"careless","name":"d",{{{https}}},"tls_server_name":"other.test","tls_skip_verify":true}]}
                """,
        });
        await Until.True(async () => (await Check(agent, "named")).Status == "passing", "the named one passes");
        await Until.True(async () => (await Check(agent, "careless")).Status == "passing", "the careless one passes");
        await ExpectRejectionAsync(agent, "misnamed", "certificate is valid for web.test, not other.test");
        await ExpectRejectionAsync(agent, "unnamed", "cannot validate certificate for 127.0.0.1 because it doesn't contain any IP SANs");
    }

    /// <summary>Waits for a check's certificate error. On a loaded machine, an earlier run can time out, but none may pass.</summary>
    private Task ExpectRejectionAsync(Agent agent, string id, string reason)
    {
        string expected = $"Get \"https://{_listener.LocalEndpoint}/\": x509: {reason}", output = "";
        return Until.True(
            async () =>
            {
                (string status, output) = await Check(agent, id);
                Assert.Equal("critical", status);
                return output == expected;
            },
            () => $"the output '{expected}' instead of '{output}'");
    }

    private static async Task<(string Status, string Output)> Check(Agent agent, string id)
    {
        var check = (await agent.Api.Get("/v1/agent/checks")).Json.GetProperty(id);
        return (check.GetProperty("Status").GetString()!, check.GetProperty("Output").GetString()!);
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            try
            {
                _ = ServeAsync(await _listener.AcceptTcpClientAsync());
            }
            catch (Exception ex) when (ex is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using (client)
        {
            try
            {
                await using var stream = new SslStream(client.GetStream());
                await stream.AuthenticateAsServerAsync(_certificate);
                _ = await stream.ReadAsync(new byte[4096]);
                await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
            }
            catch (Exception ex) when (ex is IOException or AuthenticationException)
            {
                // The agent rejected the certificate.
            }
        }
    }
}
