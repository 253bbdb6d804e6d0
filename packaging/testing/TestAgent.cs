using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;

namespace Consul.Fast.Testing;

/// <summary>
/// A development agent on free loopback ports, with its state in memory. It ends when it is disposed, or when the test process ends.
/// Agents are independent, so tests can run in parallel.
/// </summary>
public sealed class TestAgent : IDisposable, IAsyncDisposable
{
    /// <summary>A start is repeated if another process has taken one of the ports.</summary>
    private const int AttemptsMax = 5;

    private const int OutputLinesMax = 1000;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(5);
    private static readonly HttpClient s_http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(2) };

    private readonly ConcurrentQueue<string> _output = new();
    private readonly Process _process;
    private int _isDisposed;

    private TestAgent(TestAgentOptions options)
    {
        int[] ports = FreePorts.Find(5);
        Address = new Uri($"http://127.0.0.1:{ports[0]}");
        DnsEndPoint = new IPEndPoint(IPAddress.Loopback, ports[1]);
        GrpcEndPoint = new IPEndPoint(IPAddress.Loopback, ports[2]);
        Token = options.EnableAcls ? Guid.NewGuid().ToString() : null;

        List<string> settings =
        [
            $"ports {{ http = {ports[0]} dns = {ports[1]} grpc = {ports[2]} server = {ports[3]} serf_lan = {ports[4]} serf_wan = -1 }}",
            "stop_on_stdin_close = true",
            // A read that arrives before the leader is ready is retried after a random part of this time, which would delay the start.
            "performance { rpc_hold_timeout = \"200ms\" }",
            "log_level = \"INFO\"",
        ];
        if (Token is not null)
            settings.Add($"acl {{ enabled = true default_policy = \"deny\" tokens {{ master = \"{Token}\" agent = \"{Token}\" }} }}");
        if (options.Config is { } config) settings.Add(config);

        ProcessStartInfo start = AgentProgram.CreateStartInfo(options.Program);
        string[] arguments = ["agent", "-dev", $"-node={NodeName}", .. settings.Select(static setting => $"-hcl={setting}")];
        foreach (string argument in arguments) start.ArgumentList.Add(argument);
        _process = Process.Start(start)!;
        ProcessId = _process.Id;
        _process.OutputDataReceived += AddOutput;
        _process.ErrorDataReceived += AddOutput;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>The address of the HTTP API.</summary>
    public Uri Address { get; }

    /// <summary>The DNS server, over UDP and TCP.</summary>
    public IPEndPoint DnsEndPoint { get; }

    /// <summary>The plaintext gRPC port, which serves xDS.</summary>
    public IPEndPoint GrpcEndPoint { get; }

    /// <summary>The secret ID of a management token; null without ACLs.</summary>
    public string? Token { get; }

    /// <summary>The agent's node name, which is unique.</summary>
    public string NodeName { get; } = $"test-{Guid.NewGuid():N}";

    public int ProcessId { get; }

    /// <summary>The last 1,000 lines of the agent's log.</summary>
    public string Output => string.Join(Environment.NewLine, _output);

    /// <summary>Starts an agent, and waits until it is the leader and its node is in the catalog.</summary>
    /// <exception cref="InvalidOperationException">The agent exited. The message has its output.</exception>
    /// <exception cref="TimeoutException">The agent was not ready in time. The message has its output.</exception>
    public static async Task<TestAgent> StartAsync(TestAgentOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new TestAgentOptions();
        for (int attempt = 1; ; attempt++)
        {
            var agent = new TestAgent(options);
            bool isReady = false;
            try
            {
                isReady = await agent.WaitUntilReadyAsync(options.StartTimeout, cancellationToken).ConfigureAwait(false);
                if (isReady) return agent;
                if (attempt == AttemptsMax || !agent.Output.Contains("bind:", StringComparison.Ordinal))
                    throw new InvalidOperationException($"The agent exited with code {agent._process.ExitCode}:\n{agent.Output}");
            }
            finally
            {
                if (!isReady) await agent.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Kills the agent and the processes that it has started, and waits for it to exit.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1) return;
        _process.Kill(entireProcessTree: true);
        // The overload without a timeout also waits for every process that has inherited the output.
        _process.WaitForExit(int.MaxValue);
        _process.Dispose();
    }

    /// <inheritdoc cref="Dispose"/>
    public ValueTask DisposeAsync() => new(Task.Run(Dispose));

    private void AddOutput(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is not null) _output.Enqueue(line.Data);
        if (_output.Count > OutputLinesMax) _output.TryDequeue(out _);
    }

    /// <returns>False if the agent has exited.</returns>
    private async Task<bool> WaitUntilReadyAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        long start = Stopwatch.GetTimestamp();
        while (!_process.HasExited)
        {
            if (await IsReadyAsync(cancellation).ConfigureAwait(false)) return true;
            if (Stopwatch.GetElapsedTime(start) > timeout)
                throw new TimeoutException($"The agent was not ready after {timeout}:\n{Output}");
            await Task.Delay(s_pollInterval, cancellation).ConfigureAwait(false);
        }

        // Waits for the rest of the output.
        await _process.WaitForExitAsync(cancellation).ConfigureAwait(false);
        return false;
    }

    /// <summary>Sessions need the node's check. Its unique name also shows that no other agent has the port.</summary>
    private async Task<bool> IsReadyAsync(CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(Address, $"/v1/health/node/{NodeName}?stale"));
        if (Token is not null) request.Headers.Add("X-Consul-Token", Token);
        try
        {
            using HttpResponseMessage response = await s_http.SendAsync(request, cancellation).ConfigureAwait(false);
            string checks = await response.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false);
            return checks.Contains("serfHealth", StringComparison.Ordinal);
        }
        catch (Exception ex) when (ex is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            // The agent is not serving requests yet.
            return false;
        }
    }
}
