using System.Runtime.CompilerServices;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>A <see cref="BenchConnection"/> that is opened again after it has failed or the agent has closed it.</summary>
/// <param name="abandoned">Receives the connection of a write that is canceled before its response.</param>
internal sealed class HttpChannel(Func<CancellationToken, Task<Stream>> connect, AbandonedWrites? abandoned = null) : IDisposable
{
    private BenchConnection? _connection;

    public BenchResponse LastResponse { get; private set; }

    public async Task OpenAsync(CancellationToken cancellation) => _connection = new BenchConnection(await connect(cancellation));

    /// <summary>Returns the reason if the response is not a success, or null.</summary>
    /// <param name="needsResult">Whether <c>false</c> and an empty list, which have status 200, are failures.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<string?> ExchangeAsync(byte[] request, bool needsResult, CancellationToken cancellation)
    {
        if (_connection is null) await OpenAsync(cancellation);
        bool isSent = false, isReusable = false;
        try
        {
            await _connection!.SendAsync(request, cancellation);
            isSent = true;
            LastResponse = await _connection.ReceiveAsync(cancellation);
            isReusable = !LastResponse.Closes;
            if (!LastResponse.IsGood) return Rejection.Describe(LastResponse.Status, _connection.ErrorBody);
            return needsResult && _connection.IsBodyNegative ? "status 200 with false or an empty list" : null;
        }
        catch (OperationCanceledException) when (isSent && abandoned is not null && request.AsSpan().StartsWith("PUT "u8))
        {
            abandoned.Add(_connection!);
            _connection = null;
            throw;
        }
        finally
        {
            if (!isReusable) Dispose();
        }
    }

    public void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }
}
