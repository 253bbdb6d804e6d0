using System.Net.Sockets;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Checks;

/// <summary>A client for the Docker engine specified by <c>DOCKER_HOST</c>.</summary>
internal sealed class DockerEngine
{
    private const string Default = "unix:///var/run/docker.sock";
    private static readonly TimeSpan DialMax = TimeSpan.FromSeconds(32);
    private static readonly ProbeTls Tls = new("", SkipVerify: false);

    private readonly ProbeClient _client;
    private readonly string? _error;

    /// <summary>Null when the engine listens on TCP.</summary>
    private readonly string? _socket;
    private readonly string _base = "";

    /// <param name="address">As in <c>DOCKER_HOST</c>; null or empty for the platform's default.</param>
    public DockerEngine(string? address, ProbeClient client)
    {
        _client = client;
        string host = string.IsNullOrEmpty(address) ? Default : address;
        string[] parts = host.Split("://", 2);
        if (parts.Length == 1) _error = $"unable to parse docker host `{host}`";
        else if (parts[0] == "unix") _socket = parts[1];
        else _base = "http://" + parts[1].TrimEnd('/');
    }

    /// <summary>
    /// Sends a request to the engine. Throws <see cref="IOException"/> with an operator-facing message if there is no response.
    /// </summary>
    /// <param name="output">Receives the response body.</param>
    /// <returns>The status code.</returns>
    public async Task<int> CallAsync(string method, string path, ReadOnlyMemory<byte> json, TailBuffer output, Deadline deadline)
    {
        if (_error is not null) throw new IOException(_error);
        string address = (_socket is null ? _base : "http://docker") + path;
        if (!ProbeUrl.TryParse(address, out ProbeUrl url, out string error)) throw new IOException(error);
        var request = new ProbeRequest(method, url) { Headers = [new("Content-Type", "application/json")], Body = json };
        using ProbeExchange exchange = await SendAsync(request, deadline).ConfigureAwait(false);
        try
        {
            await output.FillAsync(exchange.Response.Body, deadline.Token).ConfigureAwait(false);
        }
        catch (IOException ex) when (ex.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            // The engine ends some responses with a connection reset, after the whole body has arrived.
        }

        return exchange.Response.Code;
    }

    private async Task<ProbeExchange> SendAsync(ProbeRequest request, Deadline deadline)
    {
        if (_socket is null) return await _client.SendAsync(request, Tls, followsRedirects: true, deadline).ConfigureAwait(false);
        try
        {
            using Deadline dialling = deadline.Within(DialMax);
            Connection connection = await Connection.OpenAsync(_socket, dialling.Token).ConfigureAwait(false);
            return await ProbeExchange.StartAsync(connection, request, null, deadline.Token).ConfigureAwait(false);
        }
        catch (IOException ex)
        {
            string url = $"http://{Uri.EscapeDataString(_socket)}{request.Url.Target}";
            throw new IOException($"{ProbeClient.Verb(request.Method)} {GoText.Quote(url)}: {ex.Message}", ex);
        }
    }
}
