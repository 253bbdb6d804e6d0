using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Applies batches of network coordinate updates.</summary>
internal static class CoordinateCommands
{
    public static readonly SnapshotTable<Coordinate> Table = new(
        new SnapshotRecord<CoordinateBatch>(
            CommandType.CoordinateBatch, "coordinates", CoordinateBatch.Write, CoordinateBatch.Read, Restore),
        ("coordinate", "coordinates"), static tables => tables.Coordinates,
        static (writer, _, coordinate) => CoordinateBatch.Write(writer, new([coordinate])), static (_, coordinate) => coordinate.Node);

    public static readonly RaftCommand<CoordinateBatch> Command = new(
        CommandType.CoordinateBatch, CoordinateBatch.Write, CoordinateBatch.Read, Apply)
    {
        Metrics = [new("fsm.coordinate.batch-update")],
        IsSkippable = true,
    };

    private static object? Apply(StateEdit edit, ulong index, CoordinateBatch batch)
    {
        foreach (Coordinate coordinate in batch.Coordinates)
        {
            // Invalid coordinates and unknown nodes are expected: agents report independently, and nodes may be removed meanwhile.
            if (coordinate.Point.IsValid && NodeWriter.Exists(edit, coordinate.Node)) Store(edit, coordinate);
        }

        edit.SetIndex(IndexNames.Coordinates, index);
        return null;
    }

    private static void Restore(StateEdit edit, CoordinateBatch batch)
    {
        foreach (Coordinate coordinate in batch.Coordinates)
        {
            // Old servers did not validate coordinates.
            if (coordinate.Point.IsValid) Store(edit, coordinate);
        }

        edit.RaiseIndex(IndexNames.Coordinates, edit.CommandIndex);
    }

    private static void Store(StateEdit edit, Coordinate coordinate)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(coordinate.Node);
        key.AddLower(coordinate.Segment);
        byte[] row = key.ToArray();
        edit.Coordinates.Set(row, coordinate);
        edit.Changes.Add(WatchTable.Coordinates, row);
    }
}
