using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Declares how a method's result divides into rows, for conditional reads. The caller names the version of the rows that it holds
/// (<see cref="QueryRequest.HeldVersion"/>). The server authorizes and runs the read as usual, and then omits the rows that the caller
/// holds. The query metadata and everything else in the reply are always sent.
/// </summary>
/// <remarks>
/// Rows, and the lists that contain them, must never change, on either side. A comparer may equate only rows with the same encoding, and
/// the reply's codec must preserve the number and order of the rows.
/// </remarks>
internal static class ConditionalRead
{
    /// <summary>The <see cref="QueryRequest.HeldVersion"/> of a caller that holds no rows yet.</summary>
    public const string NoVersion = "-";

    /// <summary>Declares a result that is a list of state store rows, which keep their identity until they change.</summary>
    public static ConditionalRead<IReadOnlyList<TRow>> List<TRow>()
        where TRow : class => List<TRow>(ReferenceEqualityComparer.Instance);

    /// <summary>Declares a result that is a list.</summary>
    public static ConditionalRead<IReadOnlyList<TRow>> List<TRow>(IEqualityComparer<TRow> comparer) =>
        Rows<IReadOnlyList<TRow>, TRow>(static list => list, static (_, rows) => rows, comparer);

    /// <summary>Declares a result that contains rows.</summary>
    /// <param name="getRows">Returns the rows. A result without rows gets an ordinary reply.</param>
    /// <param name="withRows">Returns a copy of a result with other rows, or with none.</param>
    public static ConditionalRead<TReply> Rows<TReply, TRow>(
        Func<TReply, IReadOnlyList<TRow>> getRows, Func<TReply, IReadOnlyList<TRow>, TReply> withRows, IEqualityComparer<TRow> comparer) =>
        new ConditionalRows<TReply, TRow>(getRows, withRows, comparer);

    /// <summary>Extends a reply encoder: a reply with a patch is an array of the patch and the ordinary reply.</summary>
    public static RpcEncoder<RpcResult<T>> WithPatch<T>(RpcEncoder<RpcResult<T>> write) => (writer, reply) =>
    {
        if (reply.Meta.Patch is { } patch)
        {
            writer.WriteArrayHeader(2);
            patch.Write(writer);
        }

        write(writer, reply);
    };

    /// <summary>Extends a reply decoder to accept a patch.</summary>
    public static RpcDecoder<RpcResult<T>> WithPatch<T>(RpcDecoder<RpcResult<T>> read) => (ref reader) =>
    {
        if (reader.Peek() != MsgPackKind.Array) return read(ref reader);
        if (reader.ReadArrayHeader() != 2) reader.Fail();
        RowPatch patch = RowPatch.Read(ref reader);
        RpcResult<T> reply = read(ref reader);
        return RpcResult<T>.Ok(reply.Value, reply.Meta with { Patch = patch });
    };
}

/// <inheritdoc cref="ConditionalRead"/>
internal abstract class ConditionalRead<TReply>
{
    /// <summary>On a server, returns whether the caller holds exactly the rows of this result.</summary>
    public abstract bool IsHeld(TReply value, string heldVersion, SentVersions sent);

    /// <summary>On a server, replaces the rows that the caller holds with a patch.</summary>
    /// <param name="result">The complete, authorized result.</param>
    /// <param name="write">Encodes a reply, to measure it.</param>
    public abstract RpcResult<TReply> Reduce(
        in RpcResult<TReply> result, string heldVersion, SentVersions sent, RpcEncoder<RpcResult<TReply>> write);

    /// <summary>On a caller, returns the result's rows; null if the patch is invalid.</summary>
    /// <param name="held">The rows that an earlier call returned; null for none.</param>
    public abstract object? Assemble(RowPatch patch, object? held, TReply received);

    /// <summary>On a caller, returns the complete result.</summary>
    /// <param name="rows">The rows that <see cref="Assemble"/> returned.</param>
    public abstract TReply Complete(TReply received, object rows);
}
