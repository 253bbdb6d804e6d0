using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Writes the state stream: a header, then one typed record after another, without count or trailer.</summary>
internal sealed class SnapshotWriter(Stream output, CancellationToken cancellation)
{
    /// <summary>Records are buffered up to this size before they are written to the stream.</summary>
    private const int FlushSize = 64 * 1024;

    private readonly ArrayBufferWriter<byte> _buffer = new(FlushSize + 4096);

    public void Write(StateCapture state)
    {
        StateTables tables = state.Tables;
        ByteMap<ImportedCatalog> imports = tables.Generic.Get(ImportedCatalog.Table);
        ulong lastIndex = GetLastIndex(tables);
        foreach (ByteMapEntry<ImportedCatalog> peer in imports.All()) lastIndex = Math.Max(lastIndex, GetLastIndex(peer.Value.Tables));
        SnapshotHeaderCodec.Write(new MsgPackWriter(_buffer), new SnapshotHeader(lastIndex));
        WriteNodes(tables);
        foreach (ByteMapEntry<ImportedCatalog> peer in imports.All()) WriteNodes(peer.Value.Tables);
        var writer = new TableWriter(this, tables);
        foreach (ISnapshotTable table in StateSchema.OtherTables)
        {
            if (state.Results.FindRows(table) is not { } results) table.Accept(writer);
            else foreach (WriteResult row in results) Record(table.Record.Type, row, WriteResultCodec.Write);
            if (ReferenceEquals(table, IndexTable.Table)) WriteIndexes(imports);
        }

        Record(CommandType.ChunkingState, state.Chunks, ChunkCodec.Write);
        Flush();
    }

    private static ulong GetLastIndex(StateTables tables)
    {
        ulong lastIndex = 0;
        foreach (ByteMapEntry<IndexRow> row in tables.Index.All())
        {
            if (IsTableRow(row.Value.Name)) lastIndex = Math.Max(lastIndex, row.Value.Value);
        }

        return lastIndex;
    }

    private static bool IsTableRow(string name) =>
        name is not (IndexNames.LastExtinction or IndexNames.TokenBootstrap or IndexNames.CaSerial)
        && !name.StartsWith(IndexNames.ServicePrefix, StringComparison.OrdinalIgnoreCase)
        && !name.StartsWith(IndexNames.KindPrefix, StringComparison.OrdinalIgnoreCase);

    private void WriteIndexes(ByteMap<ImportedCatalog> imports)
    {
        foreach (ByteMapEntry<ImportedCatalog> catalog in imports.All())
        {
            if (!catalog.Value.HasIndexNames) continue;
            foreach (ByteMapEntry<IndexRow> row in catalog.Value.Tables.Index.All())
            {
                var record = new IndexRecord(catalog.Value.FormatIndexName(row.Value.Name), row.Value.Value);
                Record(CommandType.Index, record, IndexRecordCodec.Write);
            }
        }
    }

    /// <summary>
    /// Nodes with a zero byte in their name come first, in descending order. No node then follows one whose name its own name extends,
    /// so <see cref="RegistrationGroup"/> cannot mistake an instance for a copy.
    /// </summary>
    private void WriteNodes(StateTables tables)
    {
        var withZeroByte = new Stack<Node>();
        foreach (ByteMapEntry<Node> node in tables.Nodes.All())
        {
            if (RegistrationGroup.HasZeroByte(node.Value.Name)) withZeroByte.Push(node.Value);
        }

        foreach (Node node in withZeroByte) WriteNode(tables, node);
        foreach (ByteMapEntry<Node> node in tables.Nodes.All())
        {
            if (!RegistrationGroup.HasZeroByte(node.Value.Name)) WriteNode(tables, node.Value);
        }
    }

    /// <summary>Writes a registration for the node alone, then one for each of its services and checks.</summary>
    private void WriteNode(StateTables tables, Node node)
    {
        var alone = new RegisterRequest
        {
            Datacenter = node.Datacenter,
            Id = node.Id,
            Node = node.Name,
            Address = node.Address,
            TaggedAddresses = node.TaggedAddresses,
            NodeMeta = node.Meta,
            Locality = node.Locality,
            PeerName = node.PeerName,
            CreateIndex = node.CreateIndex,
            ModifyIndex = node.ModifyIndex,
        };
        Record(CommandType.Register, alone, RegisterRequestCodec.Write);
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(node.Name);
        foreach (ByteMapEntry<NodeService> service in tables.Services.WithPrefix(scope.Span))
            Record(CommandType.Register, alone with { Service = service.Value }, RegisterRequestCodec.Write);
        foreach (ByteMapEntry<HealthCheck> check in tables.Checks.WithPrefix(scope.Span))
            Record(CommandType.Register, alone with { Check = check.Value }, RegisterRequestCodec.Write);
    }

    private void Record<T>(CommandType type, T record, MsgPackCollections.ItemWriter<T> write)
    {
        write(Begin(type), record);
        End();
    }

    private MsgPackWriter Begin(CommandType type)
    {
        _buffer.GetSpan(1)[0] = (byte)type;
        _buffer.Advance(1);
        return new MsgPackWriter(_buffer);
    }

    private void End()
    {
        if (_buffer.WrittenCount >= FlushSize) Flush();
    }

    private void Flush()
    {
        cancellation.ThrowIfCancellationRequested();
        output.Write(_buffer.WrittenSpan);
        _buffer.ResetWrittenCount();
    }

    /// <summary>Writes one record per row, in key order.</summary>
    private sealed class TableWriter(SnapshotWriter output, StateTables tables) : ISnapshotTableVisitor
    {
        public void Visit<T>(SnapshotTable<T> table)
        {
            foreach (ByteMapEntry<T> row in table.Rows(tables).Enumerate())
            {
                MsgPackWriter writer = output.Begin(table.Record.Type);
                table.Write(writer, row.Key, row.Value);
                output.End();
            }
        }
    }
}
