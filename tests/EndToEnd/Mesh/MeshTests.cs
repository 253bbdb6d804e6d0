using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Two mesh-unaware applications communicate through the built-in proxies until an intention denies the connection.</summary>
public sealed class MeshTests : IAsyncLifetime, IDisposable
{
    private readonly List<(Process Process, ProcessOutput Output)> _proxies = [];
    private readonly TcpListener _service = new(IPAddress.Loopback, 0);
    private Agent _agent = null!;

    public async ValueTask InitializeAsync()
    {
        _agent = await Agent.StartAsync(new AgentOptions { Config = """{"connect":{"enabled":true}}""" });
        _service.Start();
        _ = EchoAsync();
    }

    public ValueTask DisposeAsync()
    {
        foreach ((Process process, _) in _proxies)
        {
            if (!process.HasExited) process.Kill();
            process.Dispose();
        }

        _agent.Dispose();
        Dispose();
        return default;
    }

    public void Dispose() => _service.Dispose();

    [Fact]
    public async Task Services_connect_until_an_intention_denies_it()
    {
        int port = ((IPEndPoint)_service.LocalEndpoint).Port, open = Ports.Free(), local = Ports.Free();
        (await _agent.Api.Put(
            "/v1/agent/service/register",
            $$$$"""{"Name":"db","Port":{{{{port}}}},"Connect":{"SidecarService":{"Port":{{{{open}}}},"Checks":[{"Name":"up","AliasService":"db"}]}}}""")).Expect(200);
        ProcessOutput inbound = Start("connect", "proxy", "-sidecar-for", "db");
        ProcessOutput outbound = Start("connect", "proxy", "-service", "web", "-upstream", $"db:{local}");
        await Until.True(() => inbound.Contains("Starting listener: listener=\"public listener\""), "the proxy of db");
        await Until.True(() => outbound.Contains("Starting listener"), "the proxy of web");
        await Until.True(async () => await QueryAsync(local) == "hello", "an answer through both proxies");
        (await _agent.Api.Put("/v1/connect/intentions/exact?source=web&destination=db", """{"Action":"deny"}""")).Expect(200);
        await Until.True(async () => await QueryAsync(local) == "", "the intention to count");
        await Until.True(() => inbound.Contains("authz call denied: service=db"), "the reason in the log");
        foreach ((Process process, _) in _proxies)
        {
            Signal.Send(process.Id, Signal.Interrupt);
            using var timeout = new CancellationTokenSource(Until.Deadline);
            await process.WaitForExitAsync(timeout.Token);
            Assert.Equal(0, process.ExitCode);
        }
    }

    private ProcessOutput Start(params string[] words)
    {
        var start = new ProcessStartInfo(ProgramFile.FullPath, words) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["CONSUL_HTTP_ADDR"] = _agent.HttpAddress;
        Process process = Process.Start(start)!;
        var output = new ProcessOutput(process);
        _proxies.Add((process, output));
        return output;
    }

    /// <summary>Sends a message and returns the response, or an empty string if the connection closes without one.</summary>
    private static async Task<string> QueryAsync(int port)
    {
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, port);
            NetworkStream stream = client.GetStream();
            await stream.WriteAsync("hello"u8.ToArray());
            client.Client.Shutdown(SocketShutdown.Send);
            using var reader = new StreamReader(stream);
            return await reader.ReadToEndAsync();
        }
        catch (Exception ex) when (ex is IOException or SocketException)
        {
            return "";
        }
    }

    private async Task EchoAsync()
    {
        try
        {
            while (true)
            {
                using TcpClient client = await _service.AcceptTcpClientAsync();
                NetworkStream stream = client.GetStream();
                await stream.CopyToAsync(stream);
            }
        }
        catch (Exception ex) when (ex is SocketException or ObjectDisposedException or IOException)
        {
            // The test has ended.
        }
    }
}
