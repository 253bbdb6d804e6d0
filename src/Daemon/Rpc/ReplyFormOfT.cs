namespace Consul.Fast.Daemon.Rpc;

/// <summary>How a reply is written and read. Written replies are successful ones; errors travel in the response header.</summary>
internal sealed record ReplyForm<T>(RpcEncoder<RpcResult<T>> Write, RpcDecoder<RpcResult<T>> Read)
{
    /// <summary>The same on the wire, but another type to its users.</summary>
    public ReplyForm<TOther> As<TOther>(Func<T, TOther> from, Func<TOther, T> to) => new(
        (writer, reply) => Write(writer, RpcResult<T>.Ok(to(reply.Value), reply.Meta)),
        (ref reader) =>
        {
            RpcResult<T> reply = Read(ref reader);
            return RpcResult<TOther>.Ok(from(reply.Value), reply.Meta);
        });
}
