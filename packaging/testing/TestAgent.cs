using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Testing;

/// <summary>
/// An agent on free loopback ports, by default with its state in memory. It ends when it is disposed, or when the test process ends.
/// Agents are independent, so tests can run in parallel. The methods of one agent must not be called concurrently.
/// </summary>
public sealed class TestAgent : IDisposable, IAsyncDisposable
{
    /// <summary>A start is repeated if another process has taken one of the ports.</summary>
    private const int AttemptsMax = 5;

    private const int OutputLinesMax = 1000;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(5);
    private static readonly HttpClient s_http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(2) };

    private readonly ConcurrentQueue<string> _output = new();
    private readonly TestAgentOptions _options;
    private readonly AgentSetup _setup;
    private readonly DirectoryInfo? _dataDirectory;
    private Socket[] _reservedPorts = [];
    private Process? _process;
    private int _isDisposed;

    private TestAgent(TestAgentOptions options)
    {
        _options = options;
        _setup = new AgentSetup(options);
        Address = new Uri($"http://127.0.0.1:{_setup.Ports["http"]}");
        DnsEndPoint = GetEndPoint("dns");
        GrpcEndPoint = GetEndPoint("grpc");
        GrpcTlsEndPoint = GetEndPoint("grpc_tls");
        SerfEndPoint = GetEndPoint("serf_lan");
        _dataDirectory = options.Persistent ? Directory.CreateTempSubdirectory("consul-fast-") : null;

        IPEndPoint GetEndPoint(string name) =>
            new(IPAddress.Loopback, _setup.Ports.GetValueOrDefault(name) is > 0 and <= 65535 and int port ? port : 0);
    }

    /// <summary>The address of the HTTP API.</summary>
    public Uri Address { get; }

    /// <summary>The DNS server, over UDP and TCP. The port is 0 if the configuration disables it.</summary>
    public IPEndPoint DnsEndPoint { get; }

    /// <summary>The plaintext gRPC port, which serves xDS. The port is 0 if the configuration disables it.</summary>
    public IPEndPoint GrpcEndPoint { get; }

    /// <summary>The gRPC port that cluster peers dial. The port is 0 unless the configuration enables peering or sets it.</summary>
    public IPEndPoint GrpcTlsEndPoint { get; }

    /// <summary>The LAN gossip port, which another agent can join.</summary>
    public IPEndPoint SerfEndPoint { get; }

    /// <summary>The secret ID of a management token; null without ACLs, or if the configuration enables them without one.</summary>
    public string? Token => _setup.Token;

    /// <summary>The agent's node name, which is unique unless the configuration sets it.</summary>
    public string NodeName => _setup.NodeName;

    /// <summary>The ID of the agent's latest process.</summary>
    public int ProcessId { get; private set; }

    /// <summary>The last 1,000 lines of the agent's log.</summary>
    public string Output => string.Join(Environment.NewLine, _output);

    /// <summary>Starts an agent, and waits until there is a leader and the agent's node is in the catalog.</summary>
    /// <exception cref="InvalidOperationException">The agent exited. The message has its output.</exception>
    /// <exception cref="TimeoutException">The agent was not ready in time. The message has its output.</exception>
    public static async Task<TestAgent> StartAsync(TestAgentOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new TestAgentOptions();
        for (int attempt = 1; ; attempt++)
        {
            var agent = new TestAgent(options);
            try
            {
                await agent.LaunchAsync(cancellationToken).ConfigureAwait(false);

                // An agent whose gRPC port is taken starts without it.
                if (attempt == AttemptsMax || !MentionsTakenPort(agent.Output)) return agent;
                await agent.DisposeAsync().ConfigureAwait(false);
            }
            catch (Exception ex)
            {
                await agent.DisposeAsync().ConfigureAwait(false);
                if (attempt == AttemptsMax || ex is not InvalidOperationException || !MentionsTakenPort(ex.Message)) throw;
            }
        }

        static bool MentionsTakenPort(string text) =>
            text.Contains("bind:", StringComparison.Ordinal) || text.Contains("address already in use", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Kills the agent, as in a crash, and retains its data. Does nothing if the agent is stopped.</summary>
    /// <exception cref="InvalidOperationException">The agent is not <see cref="TestAgentOptions.Persistent"/>.</exception>
    public async Task StopAsync()
    {
        ObjectDisposedException.ThrowIf(_isDisposed == 1, this);
        if (_dataDirectory is null)
            throw new InvalidOperationException("Stopping the agent would lose its state. Start it with TestAgentOptions.Persistent.");
        if (_process is null) return;
        await Task.Run(Kill).ConfigureAwait(false);
        // On macOS, a connection to a reserved port would hang instead of being refused.
        if (!OperatingSystem.IsMacOS())
            _reservedPorts = [.. _setup.Ports.Values.Where(static port => port > 0).Select(FreePorts.TryReserve).OfType<Socket>()];
    }

    /// <summary>Stops the agent if it runs, starts it on the same ports with the same data, and waits until it is ready.</summary>
    /// <exception cref="InvalidOperationException">The agent is not <see cref="TestAgentOptions.Persistent"/>, or it exited.</exception>
    /// <exception cref="TimeoutException">The agent was not ready in time. The message has its output.</exception>
    public async Task RestartAsync(CancellationToken cancellationToken = default)
    {
        await StopAsync().ConfigureAwait(false);
        ReleasePorts();
        await LaunchAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Kills the agent and the processes that it has started, waits for it to exit, and deletes its data.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1) return;
        Kill();
        ReleasePorts();
        _dataDirectory?.Delete(recursive: true);
    }

    /// <inheritdoc cref="Dispose"/>
    public ValueTask DisposeAsync() => new(Task.Run(Dispose));

    private async Task LaunchAsync(CancellationToken cancellation)
    {
        // Another agent with the same configured port and node name would pass the readiness check.
        using (Socket? probe = FreePorts.TryReserve(Address.Port))
        {
            if (probe is null) throw new InvalidOperationException($"Cannot bind: the HTTP port {Address.Port} is not available.");
        }

        ProcessStartInfo start = AgentProgram.CreateStartInfo(_options.Program);
        foreach (string argument in _setup.CreateArguments(_dataDirectory?.FullName)) start.ArgumentList.Add(argument);
        Process process = _process = Process.Start(start)!;
        ProcessId = process.Id;
        process.OutputDataReceived += AddOutput;
        process.ErrorDataReceived += AddOutput;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();

        long startedAt = Stopwatch.GetTimestamp();
        while (!process.HasExited)
        {
            if (await CheckReadinessAsync(cancellation).ConfigureAwait(false) is not { } problem) return;
            if (Stopwatch.GetElapsedTime(startedAt) > _options.StartTimeout)
                throw new TimeoutException($"The agent was not ready after {_options.StartTimeout} ({problem}):\n{Output}");
            await Task.Delay(s_pollInterval, cancellation).ConfigureAwait(false);
        }

        // Waits for the rest of the output.
        await process.WaitForExitAsync(cancellation).ConfigureAwait(false);
        throw new InvalidOperationException($"The agent exited with code {process.ExitCode}:\n{Output}");
    }

    private void Kill()
    {
        using Process? process = Interlocked.Exchange(ref _process, null);
        process?.Kill(entireProcessTree: true);
        // The overload without a timeout also waits for every process that has inherited the output.
        process?.WaitForExit(int.MaxValue);
    }

    private void ReleasePorts()
    {
        foreach (Socket socket in Interlocked.Exchange(ref _reservedPorts, [])) socket.Dispose();
    }

    private void AddOutput(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is not null) _output.Enqueue(line.Data);
        if (_output.Count > OutputLinesMax) _output.TryDequeue(out _);
    }

    /// <summary>Sessions need the node's check. Its name also shows that no other agent has the port.</summary>
    /// <returns>Null if the agent is ready, otherwise the reason.</returns>
    private async Task<string?> CheckReadinessAsync(CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(Address, $"/v1/health/node/{Uri.EscapeDataString(NodeName)}"));
        if (Token is not null) request.Headers.Add("X-Consul-Token", Token);
        try
        {
            using HttpResponseMessage response = await s_http.SendAsync(request, cancellation).ConfigureAwait(false);
            string body = await response.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false);
            if (body.Contains("serfHealth", StringComparison.Ordinal)) return null;
            // Without a management token, the ACLs may hide the node. A response from the leader must then suffice.
            bool deniesByDefault = response.Headers.TryGetValues("X-Consul-Default-ACL-Policy", out var policy) && policy.Contains("deny");
            bool isHidden = Token is null && (response.IsSuccessStatusCode ? deniesByDefault : (int)response.StatusCode == 403);
            return isHidden ? null : $"reading its node's checks returned status {(int)response.StatusCode}: {body.Trim()}";
        }
        catch (Exception ex)
            when (ex is HttpRequestException or SocketException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            return ex.Message;
        }
    }
}
