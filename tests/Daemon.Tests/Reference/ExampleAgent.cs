using System.Net;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Host;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Daemon.Tests.Config;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <param name="Headers">The names of the response headers.</param>
internal sealed record ExampleResponse(int Status, byte[] Body, IReadOnlySet<string> Headers, string? MediaType)
{
    public string Text => Encoding.UTF8.GetString(Body);

    public override string ToString() => $"{Status} {Text[..Math.Min(Text.Length, 200)].Trim()}";
}

/// <summary>A complete in-process dev agent with default-deny ACLs and the web UI, on a loopback address of its own.</summary>
internal sealed class ExampleAgent : IAsyncDisposable
{
    public const string ManagementToken = "b0c2a0de-5f0b-4c53-9d39-3c1f2f6e7a11";

    private readonly AgentLogging _logging = new(LogLevel.None, json: false, []);
    private readonly AgentProcess _process;
    private readonly HttpClient _client;

    private ExampleAgent(string[] flags)
    {
        AgentConfig config = new ConfigSetup().Load(
        [
            "-dev", "-node=server-1", $"-node-id={Guid.NewGuid()}", $"-bind={Address}", $"-client={Address}", "-dns-port=-1",
            "-encrypt=MDEyMzQ1Njc4OWFiY2RlZg==",
            """-hcl=acl { enabled = true default_policy = "deny" }""",
            $$"""-hcl=acl { tokens { master = "{{ManagementToken}}" agent = "{{ManagementToken}}" } }""",
            "-hcl=peering { enabled = true } ports { grpc_tls = 8503 }",
            .. flags,
        ]).Config;
        Metrics = new MetricsRegistry(config.Telemetry, "server-1");
        _process = new AgentProcess(new AgentProcessContext(config, _logging, Metrics, () => config, TimeProvider.System));
        _client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false })
        {
            BaseAddress = new Uri($"http://{Address}:8500"),
        };
    }

    public IPAddress Address { get; } = Loopback.PrivateAddress();

    public RouteTable Routes => _process.Routes;

    public MetricsRegistry Metrics { get; }

    public static async Task<ExampleAgent> StartAsync(params string[] flags)
    {
        var agent = new ExampleAgent(flags);
        await agent._process.StartAsync(CancellationToken.None);
        return agent;
    }

    public async Task<ExampleResponse> SendAsync(string method, string target, byte[] body, string token)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        if (body.Length > 0) request.Content = new ByteArrayContent(body);
        request.Headers.Add("X-Consul-Token", token);
        using HttpResponseMessage response = await _client.SendAsync(request);
        return new ExampleResponse(
            (int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(),
            response.Headers.Select(static header => header.Key).ToHashSet(StringComparer.OrdinalIgnoreCase),
            response.Content.Headers.ContentType?.MediaType);
    }

    /// <summary>Reads Server-Sent Events with the management token.</summary>
    public async IAsyncEnumerable<SseItem<string>> ReadEventsAsync(string target, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, target);
        request.Headers.Add("X-Consul-Token", ManagementToken);
        using HttpResponseMessage response = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        Stream body = await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(cancellation);
        await foreach (SseItem<string> item in SseParser.Create(body).EnumerateAsync(cancellation)) yield return item;
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _process.DisposeAsync();
        await _logging.DisposeAsync();
    }
}
