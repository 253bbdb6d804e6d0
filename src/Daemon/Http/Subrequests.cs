using Consul.Fast.Daemon.Http.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Runs GET requests in memory on behalf of a caller. They have the caller's token and address, so ACLs, blocked endpoints and limits
/// apply as if the caller had sent them. Thread safe.
/// </summary>
internal sealed class Subrequests(RouteTable routes, HttpExchange caller, ILogger logger)
{
    private readonly HttpApplication _application = new(routes, caller.Options, logger) { LogsErrors = false };
    private readonly string _token = caller.Token();
    private readonly HttpConnectionFeature _connection = new() { RemoteIpAddress = caller.RemoteAddress };

    /// <summary>Returns the response on a pool thread, where the caller may parse a large body.</summary>
    /// <param name="target">The escaped path and query.</param>
    /// <exception cref="OperationCanceledException">The request was cancelled.</exception>
    public async Task<(int Status, byte[] Body)> GetAsync(string target, CancellationToken cancellation)
    {
        var request = new HttpRequestFeature { Method = HttpMethods.Get, RawTarget = target, Headers = { ["X-Consul-Token"] = _token } };
        var response = new HttpResponseFeature();
        using var body = new MemoryStream();
        var output = new StreamResponseBodyFeature(body);
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(request);
        features.Set<IHttpResponseFeature>(response);
        features.Set<IHttpResponseBodyFeature>(output);
        features.Set<IHttpConnectionFeature>(_connection);
        features.Set<IHttpRequestLifetimeFeature>(new HttpRequestLifetimeFeature { RequestAborted = cancellation });
        HttpExchange exchange = _application.CreateContext(features);
        try
        {
            await _application.ProcessRequestAsync(exchange);
            await output.CompleteAsync();
            await ConnectionThread.LeaveAsync();
            cancellation.ThrowIfCancellationRequested();
            // An aborted request has produced no response.
            return (exchange.HasStarted ? response.StatusCode : StatusCodes.Status500InternalServerError, body.ToArray());
        }
        finally
        {
            _application.DisposeContext(exchange, exception: null);
        }
    }
}
