using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;

namespace Consul.Fast.Extensions.Tests;

/// <summary>Addresses, tokens and TLS. The sample in <c>examples/dotnet</c> sets the variables in real processes.</summary>
public sealed class ConnectionTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("", "http://127.0.0.1:8500")]
    [InlineData("CONSUL_HTTP_ADDR=agent:1", "http://agent:1")]
    [InlineData("CONSUL_HTTP_ADDR=https://[::1]:1/consul/", "https://[::1]:1/consul")]
    [InlineData("CONSUL_HTTP_ADDR=agent:1 CONSUL_HTTP_SSL=true", "https://agent:1")]
    [InlineData("CONSUL_HTTP_ADDR=http://agent:1 CONSUL_HTTP_SSL=1", "https://agent:1")]
    [InlineData("CONSUL_HTTP_ADDR=https://agent:1 CONSUL_HTTP_SSL=false", "https://agent:1")]
    [InlineData("CONSUL_HTTP_ADDR=unix:///run/consul.sock", "unix:///run/consul.sock")]
    public void Variables_select_the_address(string variables, string expected) => Assert.Equal(expected, Resolve(new(), variables).ToString());

    [Theory]
    [InlineData("CONSUL_HTTP_ADDR=ftp://agent", "CONSUL_HTTP_ADDR")]
    [InlineData("CONSUL_HTTP_ADDR=http://agent?token=secret", "CONSUL_HTTP_ADDR")]
    [InlineData("CONSUL_HTTP_ADDR=http://user:secret@agent", "CONSUL_HTTP_ADDR")]
    [InlineData("CONSUL_HTTP_SSL=yes", "CONSUL_HTTP_SSL")]
    [InlineData("CONSUL_HTTP_SSL_VERIFY=maybe", "CONSUL_HTTP_SSL_VERIFY")]
    [InlineData("CONSUL_CLIENT_CERT=client.pem", "CONSUL_CLIENT_KEY")]
    public void Invalid_variable_is_named(string variables, string expected)
    {
        string message = Assert.Throws<InvalidOperationException>(() => Resolve(new(), variables)).Message;
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    [Fact]
    public void Options_precede_variables_and_a_file_precedes_a_token()
    {
        string variables = $"CONSUL_HTTP_TOKEN=variable CONSUL_HTTP_TOKEN_FILE={Write("token", "\uFEFFfile\r\n")} CONSUL_CAPATH=cas";

        Assert.Equal("variable", Resolve(new(), "CONSUL_HTTP_TOKEN=variable").ReadToken());
        Assert.Equal("file", Resolve(new(), variables).ReadToken());
        Assert.Equal("option", Resolve(new() { Token = "option" }, variables).ReadToken());
        Assert.Equal("cas", Resolve(new(), variables).CaPath);
        Assert.Null(Resolve(new(), "").ReadToken());
    }

    [Theory]
    [InlineData("CONSUL_HTTP_ADDR=variable:1", "Consul:Address=ftp://unused Consul:Token=section", "http://variable:1", "section")]
    [InlineData("", "Consul:Address=section:1 Consul:Token=section", "http://section:1", "section")]
    [InlineData("CONSUL_HTTP_ADDR=variable:1 CONSUL_HTTP_TOKEN=variable", "Consul:Address=section:1 Consul:TokenFile=absent", "http://variable:1", "variable")]
    [InlineData("CONSUL_HTTP_ADDR=variable:1", "CONSUL_HTTP_ADDR=host:1 Consul:UseTls=true", "https://host:1", null)]
    public void Configuration_completes_and_overrides_the_variables(string variables, string settings, string address, string? token)
    {
        AgentSettings resolved = Resolve(new(), variables, settings);
        Assert.Equal((address, token), (resolved.ToString(), resolved.ReadToken()));
    }

    [Fact]
    public void Timeout_comes_from_the_configuration_unless_it_is_set()
    {
        Assert.Equal(2, Resolve(new(), "", "Consul:Timeout=00:00:02").Timeout.TotalSeconds);
        Assert.Equal(30, Resolve(new() { Timeout = TimeSpan.FromSeconds(30) }, "", "Consul:Timeout=00:00:02").Timeout.TotalSeconds);
        Assert.Throws<InvalidOperationException>(() => Resolve(new() { Timeout = TimeSpan.Zero }, ""));
    }

    [Theory]
    [InlineData("Timeout", "30", "secret")]
    [InlineData("Timeout", "30s", "secret")]
    [InlineData("Timeout", "0", "secret")]
    [InlineData("VerifyCertificate", "no", "secret")]
    [InlineData("ClientCertificateFile", "client.pfx", "secret")]
    [InlineData("ClientKeyFile", "key.pem", "secret")]
    [InlineData("UseTls", "yes", null)]
    [InlineData("Address", "http://user:secret@agent", null)]
    public void Invalid_setting_is_ignored_with_one_warning(string name, string value, string? token)
    {
        var log = new LogRecorder();
        IConfiguration configuration = new ConfigurationBuilder().AddInMemoryCollection(Split($"Consul:{name}={value} Consul:Token=secret")).Build();
        var variables = new AgentVariables(static _ => null, configuration, log);

        Assert.All([new AgentSettings(new(), variables), new AgentSettings(new(), variables)], settings => Assert.Equal(
            ("http://127.0.0.1:8500", 30d, true, "", token),
            (settings.ToString(), settings.Timeout.TotalSeconds, settings.VerifiesCertificate,
                settings.ClientCertificateFile + settings.ClientKeyFile, settings.ReadToken())));
        Assert.Equal(1, log.Count($"Warning: Ignoring the setting Consul:{name}: "));
        Assert.DoesNotContain("secret", log.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Unusable_token_is_an_error_that_does_not_quote_it()
    {
        var malformed = Assert.Throws<ConsulAgentException>(() => Resolve(new() { Token = "secret\nsecond line" }, "").ReadToken());
        var missing = Assert.Throws<ConsulAgentException>(() => Resolve(new() { TokenFile = GetPath("absent") }, "").ReadToken());

        Assert.DoesNotContain("secret", malformed.ToString(), StringComparison.Ordinal);
        Assert.Contains(GetPath("absent"), missing.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unix_socket_and_basic_authentication_work()
    {
        WebApplicationBuilder builder = WebApps.CreateBuilder();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ListenUnixSocket(GetPath("socket")));
        await using WebApplication server = await builder.StartAsync(static app =>
            app.Run(static context => context.Response.WriteAsync(context.Request.Headers.Authorization.ToString())));

        Assert.Equal("Basic dTpw", await GetLeaderAsync(new() { Address = $"unix://{GetPath("socket")}", BasicAuth = "u:p" }));
    }

    [Fact]
    public async Task Request_times_out_and_can_be_canceled()
    {
        await using ScriptedAgent agent = await ScriptedAgent.StartAsync();
        var time = new FakeTimeProvider();
        using var client = new AgentClient(() => new() { Address = agent.Address }, time);
        using var cancellation = new CancellationTokenSource();
        var request = new AgentRequest(HttpMethod.Get, "kv/a");
        Task canceled = client.SendAsync(request, cancellation.Token), late = client.SendAsync(request, default);

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
        time.Advance(TimeSpan.FromSeconds(30));
        Assert.Contains("did not respond within 30 s", (await Assert.ThrowsAsync<ConsulAgentException>(() => late)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connection_that_is_reset_immediately_is_an_agent_error()
    {
        await using var server = new ResettingServer();
        for (int i = 0; i < ResettingServer.Attempts; i++)
            await Assert.ThrowsAsync<ConsulAgentException>(() => GetLeaderAsync(new() { Address = $"{server.EndPoint}" }));
    }

    [Fact]
    public async Task Tls_verifies_the_agent_and_presents_the_client_certificate()
    {
        string ca = CreateCertificates("cas", "agent"), otherCa = CreateCertificates("others", "other");
        // The agent's address is private to this test, so no other process can take the port.
        IPAddress address = Loopback.PrivateAddress();
        await using TestAgent agent = await TestAgents.StartAsync(new()
        {
            Config = $$"""
                addresses { https = "{{address}}" } ports { https = 8501 } verify_incoming_https = true
                ca_file = "{{ca}}" cert_file = "{{GetPath("agent.pem")}}" key_file = "{{GetPath("agent.key")}}"
                """,
        });

        await GetLeaderAsync(Options(static _ => { }));
        await GetLeaderAsync(Options(options => (options.CaFile, options.CaPath) = (null, GetPath("cas"))));
        await GetLeaderAsync(Options(options => (options.CaFile, options.VerifyCertificate) = (otherCa, false)));
        await ExpectErrorAsync("certificate chain", options => options.CaFile = otherCa);
        await ExpectErrorAsync("certificate chain", static options => options.CaFile = null);
        await ExpectErrorAsync("NameMismatch", static options => options.TlsServerName = null);
        await ExpectErrorAsync("absent.pem", options => options.CaFile = GetPath("absent.pem"));
        await ExpectErrorAsync("contains no CA certificate", options => options.CaFile = GetPath("agent.key"));
        await ExpectErrorAsync("cannot be used with the key", options => options.ClientKeyFile = GetPath("other.key"));
        await ExpectErrorAsync("failed", static options => (options.ClientCertificateFile, options.ClientKeyFile) = (null, null));

        // A replaced file takes effect with the next connection.
        ConsulAgentOptions renewed = Options(options => options.CaFile = otherCa);
        using var client = new AgentClient(() => renewed, TimeProvider.System);
        var request = new AgentRequest(HttpMethod.Get, "status/leader");
        await Assert.ThrowsAsync<ConsulAgentException>(() => client.SendAsync(request, default));
        File.Copy(ca, otherCa, overwrite: true);
        using HttpResponseMessage response = await client.SendAsync(request, default);

        ConsulAgentOptions Options(Action<ConsulAgentOptions> change)
        {
            var options = new ConsulAgentOptions { Address = $"https://{address}:8501", CaFile = ca, TlsServerName = "agent.test" };
            (options.ClientCertificateFile, options.ClientKeyFile) = (GetPath("agent.pem"), GetPath("agent.key"));
            change(options);
            return options;
        }

        async Task ExpectErrorAsync(string cause, Action<ConsulAgentOptions> change) => Assert.Contains(
            cause, (await Assert.ThrowsAsync<ConsulAgentException>(() => GetLeaderAsync(Options(change)))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-8)]
    [InlineData(8)]
    public async Task Tls_rejects_a_certificate_that_is_not_current(int hoursAhead)
    {
        string ca = CreateCertificates("cas", "agent", hoursAhead);
        IPAddress address = Loopback.PrivateAddress();
        await using TestAgent agent = await TestAgents.StartAsync(new()
        {
            Config = $$"""
                addresses { https = "{{address}}" } ports { https = 8501 }
                cert_file = "{{GetPath("agent.pem")}}" key_file = "{{GetPath("agent.key")}}"
                """,
        });
        var options = new ConsulAgentOptions { Address = $"https://{address}:8501", CaFile = ca, TlsServerName = "agent.test" };
        ConsulAgentException error = await Assert.ThrowsAsync<ConsulAgentException>(() => GetLeaderAsync(options));
        Assert.Contains("NotTimeValid", error.Message, StringComparison.Ordinal);
    }

    private static AgentSettings Resolve(ConsulAgentOptions options, string variables, string settings = "") => new(
        options,
        new AgentVariables(name => Split(variables).FirstOrDefault(pair => pair.Key == name).Value,
            new ConfigurationBuilder().AddInMemoryCollection(Split(settings)).Build()));

    private static IEnumerable<KeyValuePair<string, string?>> Split(string pairs) => pairs.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(static text => text.Split('=', 2)).Select(static parts => new KeyValuePair<string, string?>(parts[0], parts[1]));

    private static async Task<string> GetLeaderAsync(ConsulAgentOptions options)
    {
        using var client = new AgentClient(() => options, TimeProvider.System);
        using HttpResponseMessage response = await client.SendAsync(new AgentRequest(HttpMethod.Get, "status/leader"), default);
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Writes a CA into its own folder, and a certificate and key for <c>NAME.test</c>. Returns the CA's file.</summary>
    private string CreateCertificates(string caFolder, string name, int hoursAhead = 0)
    {
        using ECDsa caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256), key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        (DateTimeOffset from, DateTimeOffset to) = (DateTimeOffset.UtcNow.AddHours(hoursAhead - 1), DateTimeOffset.UtcNow.AddHours(hoursAhead + 1));
        var caRequest = new CertificateRequest($"CN={name} CA", caKey, HashAlgorithmName.SHA256);
        caRequest.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using X509Certificate2 ca = caRequest.CreateSelfSigned(from, to);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName($"{name}.test");
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        using X509Certificate2 certificate = request.Create(ca, from, to, [1]);
        Write($"{name}.pem", certificate.ExportCertificatePem());
        Write($"{name}.key", key.ExportPkcs8PrivateKeyPem());
        _folder.CreateSubdirectory(caFolder);
        return Write($"{caFolder}/ca.pem", ca.ExportCertificatePem());
    }

    private string GetPath(string name) => Path.Combine(_folder.FullName, name);

    private string Write(string name, string text)
    {
        File.WriteAllText(GetPath(name), text);
        return GetPath(name);
    }
}
