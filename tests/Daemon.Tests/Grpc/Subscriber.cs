using System.Buffers.Binary;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;

namespace Consul.Fast.Daemon.Tests.Grpc;

/// <summary>The client side of one subscription.</summary>
internal sealed class Subscriber(Task<HttpResponseMessage> reply) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private Stream? _body;

    /// <summary>False until the server starts its response.</summary>
    public bool HasBegun => reply.IsCompleted;

    /// <summary>Returns the next event, or null at the end of the stream.</summary>
    public async Task<SubscriptionEvent?> NextAsync()
    {
        using var limit = new CancellationTokenSource(Timeout);
        _body ??= await (await reply.WaitAsync(limit.Token)).Content.ReadAsStreamAsync(limit.Token);
        byte[] head = new byte[GrpcFrame.HeaderBytes];
        if (await _body.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, limit.Token) < head.Length) return null;
        byte[] message = new byte[BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1))];
        await _body.ReadExactlyAsync(message, limit.Token);
        return EventCodec.Read(message);
    }

    /// <summary>Returns a summary of the next events: kind, index and instance.</summary>
    public async Task<string> ReadAsync(int count)
    {
        var texts = new List<string>();
        for (int i = 0; i < count; i++) texts.Add(Describe(await NextAsync()));
        return string.Join(" ", texts);
    }

    /// <summary>Returns the final gRPC status as <c>code message</c>.</summary>
    public async Task<string> StatusAsync()
    {
        while (await NextAsync() is not null)
        {
        }

        HttpResponseMessage response = await reply;
        Assert.Equal("application/grpc", response.Content.Headers.ContentType?.MediaType);
        System.Net.Http.Headers.HttpResponseHeaders headers =
            response.Headers.Contains(GrpcStatus.CodeTrailer) ? response.Headers : response.TrailingHeaders;
        return $"{headers.GetValues(GrpcStatus.CodeTrailer).Single()} {headers.GetValues(GrpcStatus.MessageTrailer).Single()}";
    }

    public void Dispose()
    {
        if (reply.IsCompletedSuccessfully) reply.Result.Dispose();
    }

    private static string Describe(SubscriptionEvent? value) => value switch
    {
        null => "end",
        { Kind: EventKind.Batch } => $"batch@{value.Index}({string.Join(" ", value.Events.Select(Describe))})",
        { Instance: { } instance } =>
            $"{(value.Kind == EventKind.Register ? "+" : "-")}{instance.Node.Name}/{instance.Service.Id}@{value.Index}",
        _ => $"{value.Kind}@{value.Index}",
    };
}
