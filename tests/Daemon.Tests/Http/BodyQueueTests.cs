using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Consul.Fast.Daemon.Http;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>Uses a queue with space for one large body.</summary>
public sealed class BodyQueueTests : IAsyncLifetime
{
    private const int Small = 1000, Large = 300_000;

    private readonly TimerCountingTime _time = new();

    /// <summary>For each large body that has been read, the signal that lets its handler finish.</summary>
    private readonly Channel<TaskCompletionSource> _handling = Channel.CreateUnbounded<TaskCompletionSource>();
    private HttpTestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await HttpTestServer.StartAsync(
        routes => routes.Add("/v1/body", "PUT", HandleAsync), new HttpOptions { Bodies = new BodyQueue(Small, Large, _time) });

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Large_body_waits_for_the_previous_request_while_small_ones_pass(bool isChunked)
    {
        Task<(HttpStatusCode, string)> first = PutAsync(Large);
        TaskCompletionSource finish = await NextAsync();
        Task<(HttpStatusCode, string)> second = PutAsync(Large, isChunked);
        await UntilOneTimerAsync();

        Assert.Equal((HttpStatusCode.OK, $"{Small}"), await PutAsync(Small, isChunked));
        Assert.False(_handling.Reader.TryPeek(out _));
        finish.SetResult();
        (await NextAsync()).SetResult();
        Assert.All(await Task.WhenAll(first, second), static response => Assert.Equal((HttpStatusCode.OK, $"{Large}"), response));
    }

    [Fact]
    public async Task Body_that_waits_too_long_is_rejected()
    {
        Task<(HttpStatusCode, string)> first = PutAsync(Large);
        TaskCompletionSource finish = await NextAsync();
        Task<(HttpStatusCode, string)> second = PutAsync(Large);
        await UntilOneTimerAsync();

        _time.Advance(BodyQueue.WaitTimeout);

        Assert.Equal((HttpStatusCode.TooManyRequests, BodyQueue.Rejection), await second);
        finish.SetResult();
        await first;
    }

    [Fact]
    public async Task Stalled_body_stops_blocking_the_others()
    {
        using Socket stalled = await _server.ConnectAsync();
        await stalled.SendAsync("PUT /v1/body HTTP/1.1\r\nHost: x\r\nContent-Length: 300000\r\n\r\n"u8.ToArray());
        await UntilOneTimerAsync();
        Task<(HttpStatusCode, string)> other = PutAsync(Large);

        _time.Advance(BodyQueue.ReceiveTime);

        (await NextAsync()).SetResult();
        Assert.Equal((HttpStatusCode.OK, $"{Large}"), await other);
    }

    private Task UntilOneTimerAsync() => Until.True(() => _time.PendingTimers == 1);

    private Task<TaskCompletionSource> NextAsync() => _handling.Reader.ReadAsync().AsTask().WaitAsync(Until.Deadline);

    private async Task<(HttpStatusCode, string)> PutAsync(int length, bool isChunked = false)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/body") { Content = new ByteArrayContent(new byte[length]) };
        request.Headers.TransferEncodingChunked = isChunked;
        using HttpResponseMessage response = await _server.Client.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private async ValueTask HandleAsync(HttpExchange exchange)
    {
        int length = (await exchange.ReadRawBodyAsync(BodyLimit.Definition)).Length;
        var finish = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (length > Small && _handling.Writer.TryWrite(finish)) await finish.Task;
        exchange.Text(200, $"{length}");
    }
}
