using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Updates to the index table.</summary>
internal sealed partial class StateEdit
{
    /// <summary>Unique in the process, because an index row may have been written by another edit.</summary>
    private ulong _batch = (ulong)ByteMapOwner.Next();

    /// <summary>
    /// The index of the last KV change. No command reads the KV index row, so it is written once, when the tables are frozen.
    /// </summary>
    public ulong? KvIndex { private get; set; }

    /// <summary>Returns an index row's value, or null if the row is missing.</summary>
    public ulong? FindIndex(string name)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(name);
        return Index.Get(key.Span)?.Value;
    }

    /// <summary>Returns an index row's value, or 0 if the row is missing.</summary>
    public ulong IndexOf(string name) => FindIndex(name) ?? 0;

    /// <summary>Sets an index row unconditionally.</summary>
    public void SetIndex(string name, ulong index)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(name);
        Write(key.Span, Index.Get(key.Span), name, index);
    }

    /// <summary>Raises an index row; never lowers it.</summary>
    public void RaiseIndex(string name, ulong index)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(name);
        Raise(key.Span, prefix: "", name, index);
    }

    /// <summary>Raises the index rows for a service's name and kind.</summary>
    public void RaiseService(string service, string kind, ulong index)
    {
        RaiseServiceName(service, index);
        RaiseKind(kind, index);
    }

    public void RaiseServiceName(string service, ulong index) => RaisePrefixed(IndexNames.ServicePrefix, service, index);

    public void RaiseKind(string kind, ulong index) =>
        RaisePrefixed(IndexNames.KindPrefix, kind.Length == 0 ? IndexNames.TypicalKind : kind, index);

    /// <summary>
    /// Reports that a row has left a service's results, where Consul raises no index. Replacing the service's index row with an equal one
    /// wakes its watchers, and invalidates the results cached on the row.
    /// </summary>
    public void ReportRemoval(string service)
    {
        RemovalIndexes.Record(this, RemovalScope.Service, service);
        RaiseServiceName(service, 0);
    }

    /// <summary>Like <see cref="ReportRemoval(string)"/>, for the results of an instance's name and kind.</summary>
    public void ReportRemoval(NodeService instance)
    {
        ReportRemoval(instance.Service);
        RemovalIndexes.Record(this, RemovalScope.Kind, instance.Kind.Length == 0 ? IndexNames.TypicalKind : instance.Kind);
        RaiseKind(instance.Kind, 0);
    }

    /// <summary>Notifies a table's watches on a service.</summary>
    public void ReportService(WatchTable table, string service)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(IndexNames.ServicePrefix);
        key.AddLower(service);
        Changes.Add(table, Index.Get(key.Span)?.TableKey ?? key.ToArray());
    }

    public void RemoveServiceRow(string service)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(IndexNames.ServicePrefix);
        key.AddLower(service);
        IndexRow? row = Index.Get(key.Span);
        if (row is null) return;
        Index.Remove(key.Span);
        Changes.Add(WatchTable.Index, row.TableKey);
    }

    private ByteMap<IndexRow> FreezeIndex()
    {
        if (KvIndex is { } index) SetIndex(IndexNames.Kvs, index);
        KvIndex = null;
        return Index.Freeze();
    }

    private void RaisePrefixed(string prefix, string name, ulong index)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(prefix);
        key.AddLower(name);
        Raise(key.Span, prefix, name, index);
    }

    private void Raise(ReadOnlySpan<byte> key, string prefix, string name, ulong index)
    {
        IndexRow? row = Index.Get(key);
        if (row is null && index == 0) return;
        if (row is not null && index <= row.Value) Write(key, row, row.Name, row.Value);
        else if (row is not null && IsSame(row.Name, prefix, name)) Write(key, row, row.Name, index);
        else Write(key, row, prefix + name, index);
    }

    private void Write(ReadOnlySpan<byte> key, IndexRow? old, string name, ulong index)
    {
        byte[] tableKey = old?.TableKey ?? key.ToArray();
        Index.Set(tableKey, new IndexRow(tableKey, name, index, _batch));
        if (old is null || old.Batch != _batch) Changes.Add(WatchTable.Index, tableKey);
    }

    private static bool IsSame(string rowName, string prefix, string name) =>
        rowName.Length == prefix.Length + name.Length && rowName.AsSpan(prefix.Length).SequenceEqual(name);
}
