using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>
/// Clients that keep sending one server request bodies far above every limit, with and without Content-Length, until stopped.
/// </summary>
internal sealed class OversizedRequests(string address) : IDisposable
{
    private const int Clients = 2;
    private const int ValueBytes = 32 * 1024 * 1024;
    private const int RegistrationBytes = 8 * 1024 * 1024;
    private static readonly TimeSpan s_pace = TimeSpan.FromMilliseconds(50);

    private CancellationTokenSource? _stop;
    private Task _work = Task.CompletedTask;

    public void Begin()
    {
        _stop = new CancellationTokenSource();
        _work = Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => Task.Run(() => SendAsync(_stop.Token))));
    }

    /// <exception cref="InvalidOperationException">The server accepted a request.</exception>
    public async Task EndAsync()
    {
        if (_stop is null) return;
        await _stop.CancelAsync();
        await _work;
        _stop.Dispose();
        _stop = null;
    }

    public void Dispose() => _stop?.Dispose();

    private async Task SendAsync(CancellationToken stop)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{address}:8500") };
        byte[] body = new byte[ValueBytes];
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await RejectedAsync(http, "/v1/kv/oversized", new StreamContent(new MemoryStream(body)), chunked: true, stop);
                await RejectedAsync(http, "/v1/catalog/register", new ByteArrayContent(body, 0, RegistrationBytes), chunked: false, stop);
                await Task.Delay(s_pace, stop);
            }
            catch (Exception ex) when (ex is HttpRequestException or SocketException or OperationCanceledException)
            {
                // The server is down or closed the connection during the upload, or the fault has ended.
            }
        }
    }

    private static async Task RejectedAsync(HttpClient http, string path, HttpContent content, bool chunked, CancellationToken stop)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, path) { Content = content };
        request.Headers.TransferEncodingChunked = chunked;
        using HttpResponseMessage response = await http.SendAsync(request, stop);
        if (response.StatusCode == HttpStatusCode.OK) throw new InvalidOperationException($"{path} took an oversized body.");
    }
}
