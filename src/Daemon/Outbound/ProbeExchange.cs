namespace Consul.Fast.Daemon.Outbound;

/// <summary>An HTTP response and the connection that its body is read from.</summary>
internal sealed class ProbeExchange : IDisposable
{
    private readonly Connection _connection;

    private ProbeExchange(Connection connection, ProbeResponse response)
    {
        _connection = connection;
        Response = response;
    }

    public ProbeResponse Response { get; }

    /// <summary>Sends a request and reads the response headers. Throws <see cref="IOException"/> with a message for the operator.</summary>
    /// <param name="connection">The exchange takes ownership of the connection.</param>
    /// <param name="proxyCredentials">See <see cref="ProbeRequest.Encode"/>.</param>
    public static async Task<ProbeExchange> StartAsync(
        Connection connection, ProbeRequest request, string? proxyCredentials, CancellationToken deadline)
    {
        try
        {
            await connection.Stream.WriteAsync(request.Encode(proxyCredentials), deadline).ConfigureAwait(false);
            ProbeResponse response = await ProbeResponse.ReadAsync(request, connection.Stream, deadline).ConfigureAwait(false);
            return new ProbeExchange(connection, response);
        }
        catch (Exception ex)
        {
            connection.Dispose();
            if (ex is not IOException) throw;
            throw new IOException(connection.Describe(ex), ex);
        }
    }

    public void Dispose()
    {
        Response.Dispose();
        _connection.Dispose();
    }
}
