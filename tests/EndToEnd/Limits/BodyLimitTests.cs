using System.Globalization;
using System.Net;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>An oversized request body is rejected with an error that states the limit, for every endpoint and transfer encoding.</summary>
public sealed class BodyLimitTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    private const int Megabyte = 1024 * 1024;

    private readonly Agent _agent = shared.Agent;

    [Theory]
    [InlineData("PUT", "/v1/kv/piped", 524_288)]
    [InlineData("PUT", "/v1/txn", 524_288)]
    [InlineData("PUT", "/v1/catalog/register", 4_194_304)]
    [InlineData("PUT", "/v1/catalog/deregister", 4_194_304)]
    [InlineData("PUT", "/v1/coordinate/update", 4_194_304)]
    [InlineData("PUT", "/v1/agent/service/register", 4_194_304)]
    [InlineData("PUT", "/v1/agent/check/register", 4_194_304)]
    [InlineData("PUT", "/v1/agent/check/update/none", 4_194_304)]
    [InlineData("PUT", "/v1/operator/autopilot/configuration", 4_194_304)]
    [InlineData("POST", "/v1/operator/keyring", 4_194_304)]
    [InlineData("PUT", "/v1/session/create", 4_194_304, false)]
    [InlineData("PUT", "/v1/event/fire/large", 4_194_304, false)]
    public async Task Body_above_the_limit_is_rejected(string method, string path, int limit, bool chunkedCounts = true)
    {
        // The last two endpoints read the body only if it has a Content-Length.
        foreach (bool chunked in chunkedCounts ? (bool[])[false, true] : [false])
        {
            AgentResponse response = (await _agent.Api.Send(new HttpMethod(method), path, new Zeros(limit + 1, chunked))).Expect(413);
            Assert.StartsWith(chunked ? "Request body too large" : $"Request body({limit + 1} bytes) too large", response.Text);
            Assert.Contains($"max size: {limit} bytes", response.Text);
        }
    }

    [Fact]
    public async Task Chunked_value_is_accepted_up_to_the_limit()
    {
        Assert.Equal("true", (await _agent.Api.Send(HttpMethod.Put, "/v1/kv/pipe", new Zeros(524_288, chunked: true))).Expect(200).Text);
        Assert.Equal(524_288, (await _agent.Api.Get("/v1/kv/pipe?raw")).Expect(200).Body.Length);
    }

    [Fact]
    public async Task Huge_body_is_not_buffered()
    {
        long before = PeakMemory();
        foreach (string path in (string[])["/v1/agent/service/register", "/v1/kv/huge"])
        {
            (await _agent.Api.Send(HttpMethod.Put, path, new Zeros(200 * Megabyte, chunked: true))).Expect(413);
        }

        // The kernel's figure is approximate, and can decrease slightly.
        Assert.InRange(PeakMemory(), 1, before + (64 * Megabyte));
    }

    private long PeakMemory()
    {
        string line = File.ReadLines($"/proc/{_agent.ProcessId}/status").First(line => line.StartsWith("VmHWM:", StringComparison.Ordinal));
        return 1024 * long.Parse(line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture);
    }

    /// <summary>A body of zero-valued bytes, sent either chunked or with a Content-Length.</summary>
    private sealed class Zeros(long length, bool chunked) : HttpContent
    {
        private static readonly byte[] s_part = new byte[64 * 1024];

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            for (long left = length; left > 0; left -= s_part.Length)
                await stream.WriteAsync(s_part.AsMemory(0, (int)Math.Min(left, s_part.Length)));
        }

        protected override bool TryComputeLength(out long declared)
        {
            declared = length;
            return !chunked;
        }
    }
}
