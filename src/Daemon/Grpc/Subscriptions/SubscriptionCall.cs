using System.Net;
using System.Net.Http.Headers;
using Consul.Fast.Daemon.Grpc.Wire;

namespace Consul.Fast.Daemon.Grpc.Subscriptions;

/// <summary>The client side of the server-streaming gRPC call for a subscription.</summary>
internal static class SubscriptionCall
{
    private static readonly MediaTypeHeaderValue s_contentType = new("application/grpc");
    private static readonly TransferCodingWithQualityHeaderValue s_trailers = new("trailers");

    /// <param name="host">The URL's host. Calls with the same host share connections.</param>
    /// <param name="frame">The framed request message.</param>
    public static HttpRequestMessage Request(string host, byte[] frame)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, $"http://{host}/subscribe.StateChangeSubscription/Subscribe")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(frame),
        };
        request.Content.Headers.ContentType = s_contentType;
        request.Headers.TE.Add(s_trailers);
        return request;
    }

    /// <summary>
    /// Returns the gRPC status of a fully read response. A call that fails before any event has its status in the headers instead of the
    /// trailers.
    /// </summary>
    public static GrpcStatus GetStatus(HttpResponseMessage response)
    {
        if (int.TryParse(Trailer(response, GrpcStatus.CodeTrailer), out int number))
            return new GrpcStatus((GrpcCode)number, GrpcStatus.Unescape(Trailer(response, GrpcStatus.MessageTrailer)));
        return new GrpcStatus(GrpcCode.Unavailable, $"the server ended the stream without a status, HTTP {(int)response.StatusCode}");
    }

    private static string Trailer(HttpResponseMessage response, string name) =>
        response.TrailingHeaders.TryGetValues(name, out IEnumerable<string>? values) || response.Headers.TryGetValues(name, out values)
            ? values.First() : "";
}
