using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A command with its own CA skips the system's trust store, and nothing else does.</summary>
[Trait("Platform", "uses child processes")]
public sealed class TrustStoreTests : IDisposable
{
    private readonly TestCa _ca = new();
    private readonly int _port = Ports.Free();
    private readonly TlsFiles _files;

    public TrustStoreTests()
    {
        using X509Certificate2 certificate = _ca.Server();
        _files = TlsFiles.With(_ca, certificate);
    }

    private string CaFile => _files.Settings().CaFile;

    private string Url => $"https://localhost:{_port}";

    public void Dispose()
    {
        _files.Dispose();
        _ca.Dispose();
    }

    [Fact]
    public async Task Store_is_read_only_without_a_CA()
    {
        using Agent agent = await StartAsync();
        string skipped = _files.Write("skipped.pem", _ca.Pem), used = _files.Write("used.pem", _ca.Pem);
        var reads = new ConcurrentQueue<string>();
        using var watcher = new FileSystemWatcher(_files.Folder) { NotifyFilter = NotifyFilters.LastAccess };
        watcher.Changed += (_, change) => reads.Enqueue(change.FullPath);
        watcher.EnableRaisingEvents = true;

        await RunAsync(["members", $"-ca-file={CaFile}"], new() { ["SSL_CERT_FILE"] = skipped, ["SSL_CERT_DIR"] = _files.Folder });
        await RunAsync(["members"], new() { ["SSL_CERT_FILE"] = used });

        await Until.True(() => reads.Contains(used), "a read of the store");
        Assert.DoesNotContain(skipped, reads);
    }

    [Fact]
    public async Task Children_inherit_the_variables_unchanged()
    {
        using Agent agent = await StartAsync();
        string script = _files.Write("child", "#!/bin/sh\necho \"$SSL_CERT_FILE ${SSL_CERT_DIR-unset}\"\n");
        PlatformFiles.SetMode(script, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        Dictionary<string, string> environment = new() { ["CONSUL_CACERT"] = CaFile, ["SSL_CERT_FILE"] = "/own.pem" };
        string expected = $"/own.pem {Environment.GetEnvironmentVariable("SSL_CERT_DIR") ?? "unset"}\n";
        string[] envoy =
        [
            "connect", "envoy", "-gateway=mesh", "-register", $"-address=127.0.0.1:{Loopback.ClosedPort().Port}",
            "-grpc-addr=http://127.0.0.1:8502", "-envoy-version=1.36.2", $"-envoy-binary={script}",
        ];

        Assert.Equal(expected, await RunAsync(["lock", "a", script], environment));
        Assert.EndsWith(expected, await RunAsync(envoy, environment), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Login_verifies_AWS_against_the_store()
    {
        using Agent agent = await StartAsync();
        // The agent acts as the STS server. Its HTTP error shows that the handshake succeeded.
        CommandResult login = await CommandResult.Create(
            [
                "login", $"-http-addr={Url}", $"-ca-file={CaFile}", "-method=aws", "-token-sink-file=token", "-aws-auto-bearer-token",
                "-aws-include-entity", "-aws-region=us-east-1", "-aws-access-key-id=id", "-aws-secret-access-key=secret",
                $"-aws-sts-endpoint={Url}/v1/none",
            ],
            new() { ["SSL_CERT_FILE"] = CaFile, ["AWS_ENDPOINT_URL"] = Url }, agent.Folder);

        Assert.Contains(" 404", login.Error, StringComparison.Ordinal);
    }

    private Task<Agent> StartAsync() => Agent.StartRegisteredAsync(new()
    {
        Config = $$"""{ "cert_file": "{{_files.Settings().CertFile}}", "key_file": "{{_files.Settings().KeyFile}}" }""",
        Flags = [$"-https-port={_port}"],
    });

    private async Task<string> RunAsync(string[] words, Dictionary<string, string> environment)
    {
        CommandResult result = await CommandResult.Create(words, new(environment) { ["CONSUL_HTTP_ADDR"] = Url });
        Assert.True(result.Exit == 0, result.Error);
        return result.Out;
    }
}
