using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>Network coordinates, encoded as a plain list: the body of a command, and a snapshot record.</summary>
public sealed record CoordinateBatch(IReadOnlyList<Coordinate> Coordinates) : ICommandRequest
{
    internal static void Write(MsgPackWriter writer, CoordinateBatch batch) =>
        MsgPackCollections.WriteList(writer, batch.Coordinates, CoordinateCodec.Write);

    internal static CoordinateBatch Read(ref MsgPackReader reader) =>
        new(MsgPackCollections.ReadList(ref reader, CoordinateCodec.Read) ?? []);
}
