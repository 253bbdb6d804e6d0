namespace Consul.Fast.Daemon.Rpc;

/// <summary>The encoder and decoder of a reply. Only successful replies are encoded; errors are sent in the response header.</summary>
internal sealed record ReplyForm<T>(RpcEncoder<RpcResult<T>> Write, RpcDecoder<RpcResult<T>> Read)
{
    /// <summary>Adapts the encoding to another type, without changing the wire format.</summary>
    public ReplyForm<TOther> As<TOther>(Func<T, TOther> from, Func<TOther, T> to) => new(
        (writer, reply) => Write(writer, RpcResult<T>.Ok(to(reply.Value), reply.Meta)),
        (ref reader) =>
        {
            RpcResult<T> reply = Read(ref reader);
            return RpcResult<TOther>.Ok(from(reply.Value), reply.Meta);
        });
}
