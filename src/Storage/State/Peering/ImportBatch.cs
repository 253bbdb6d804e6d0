using System.Buffers;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Computes the transactions that make a peer's catalog equal to the resources that the peer has sent. Every operation is tried on a
/// scratch copy of the state and included only if it changes a row, so later resources see the earlier ones, and an invalid resource is
/// rejected alone. Nothing else may write the peer's catalog until the transactions are applied. Not thread safe.
/// </summary>
public sealed class ImportBatch
{
    /// <summary>A transaction ends with the instance that takes it beyond this size.</summary>
    private const int RequestBytes = 256 * 1024;

    private readonly StateEdit _edit;
    private readonly string _peer;
    private readonly ulong _index;
    private readonly List<TxnResult> _results = [];
    private readonly List<TxnOp> _ops = [];

    /// <summary>The positions in <see cref="_ops"/> at which a transaction may end. No instance appears without its checks.</summary>
    private readonly List<int> _boundaries = [];

    /// <param name="state">The local state.</param>
    /// <param name="peer">The local name of the peer.</param>
    public ImportBatch(ClusterState state, string peer)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentException.ThrowIfNullOrEmpty(peer);
        (_peer, _index) = (peer, state.LastIndex + 1);
        _edit = new StateEdit(state.Tables) { CommandIndex = _index };
    }

    /// <summary>The transactions to apply, in order; none if nothing differs.</summary>
    public IEnumerable<TxnRequest> Requests
    {
        get
        {
            var encoded = new ArrayBufferWriter<byte>();
            int start = 0, measured = 0;
            foreach (int end in _boundaries)
            {
                for (; measured < end; measured++) TxnOpCodec.Write(new MsgPackWriter(encoded), _ops[measured]);
                if (encoded.WrittenCount < RequestBytes && end < _ops.Count) continue;
                yield return new TxnRequest { Ops = _ops[start..end] };
                encoded.ResetWrittenCount();
                start = end;
            }
        }
    }

    private StateEdit Catalog => _edit.OpenCatalog(_peer);

    /// <summary>Registers the instances that differ, and removes the service's other instances and the nodes that become empty.</summary>
    /// <returns>The reason the resource is rejected and left out of the batch, or null.</returns>
    public string? ReplaceService(string service, IReadOnlyList<CheckServiceNode> instances)
    {
        ArgumentNullException.ThrowIfNull(instances);
        if (ImportRules.Check(service, instances) is { } invalid) return invalid;

        // Nothing reads the recorded changes of earlier resources.
        _edit.NextBatch();
        StateEdit.Savepoint savepoint = _edit.Save();
        (int ops, int boundaries) = (_ops.Count, _boundaries.Count);
        foreach (CheckServiceNode instance in instances)
        {
            if (SetInstance(instance) is not { } error) continue;
            _edit.Rollback(savepoint);
            _ops.RemoveRange(ops, _ops.Count - ops);
            _boundaries.RemoveRange(boundaries, _boundaries.Count - boundaries);
            return $"instance {GoText.Quote(instance.Service.Id)} on node {GoText.Quote(instance.Node.Name)}: {error}";
        }

        RemoveInstances(service, retained: [.. instances.Select(static each => ImportRules.GetKey(each.Node.Name, each.Service))]);
        return null;
    }

    /// <summary>Removes every service that is neither listed nor the sidecar service of a listed one.</summary>
    public void RetainServices(IEnumerable<string> names)
    {
        var listed = new HashSet<string>(
            names.SelectMany(static name => new[] { name, ExportedSidecars.GetName(name) }), StringComparer.OrdinalIgnoreCase);
        var unlisted = new List<string>();
        foreach (ByteMapEntry<NodeService> row in Catalog.ServicesByName.WithPrefix([]))
        {
            if (listed.Add(row.Value.Service)) unlisted.Add(row.Value.Service);
        }

        foreach (string service in unlisted) RemoveInstances(service, retained: []);
    }

    /// <summary>Removes all nodes with their services and checks.</summary>
    public void RemoveAll()
    {
        foreach (string node in ImportCommands.ListNodes(Catalog))
        {
            DeleteNode(node);
            EndGroup();
        }
    }

    private string? SetInstance(CheckServiceNode instance)
    {
        Node node = instance.Node with { PeerName = _peer, CreateIndex = 0, ModifyIndex = 0 };
        string? error = Apply(new TxnOp { Node = new TxnNodeOp(TxnVerbs.Set, node) })
            ?? SetService(node.Name, instance.Service) ?? SetChecks(node.Name, instance);
        EndGroup();
        return error;
    }

    private string? SetService(string node, NodeService service)
    {
        service = VirtualIpTags.Remove(service) with { PeerName = _peer, CreateIndex = 0, ModifyIndex = 0 };
        if (ServiceWriter.Find(Catalog, node, service.Id) is { } stored)
        {
            // Rows that Consul has imported have empty maps where a resource has none.
            if (RecordComparison.Same(VirtualIpTags.Remove(stored), service) && RecordEquality.Same(stored.Connect, service.Connect))
                return null;
            // Replacing the row would not advance the index of its former service.
            if (!stored.Service.Equals(service.Service, StringComparison.OrdinalIgnoreCase)) DeleteService(node, stored.Id);
        }

        return Apply(new TxnOp { Service = new TxnServiceOp(TxnVerbs.Set, node, service) });
    }

    private string? SetChecks(string node, CheckServiceNode instance)
    {
        var retained = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (HealthCheck check in instance.Checks)
        {
            retained.Add(check.CheckId);
            HealthCheck imported = check with { Node = node, PeerName = _peer, CreateIndex = 0, ModifyIndex = 0 };
            if (Apply(new TxnOp { Check = new TxnCheckOp(TxnVerbs.Set, imported) }) is { } error) return error;
        }

        List<HealthCheck> stored = CheckWriter.ForInstance(Catalog, node, instance.Service.Id);
        stored.AddRange(CheckWriter.ForInstance(Catalog, node, serviceId: ""));
        foreach (HealthCheck check in stored.Where(check => !retained.Contains(check.CheckId)))
            Delete(new TxnOp { Check = new(TxnVerbs.Delete, new HealthCheck { Node = node, CheckId = check.CheckId, PeerName = _peer }) });
        return null;
    }

    /// <param name="retained">Keys from <see cref="ImportRules.GetKey"/>.</param>
    private void RemoveInstances(string service, HashSet<(string Node, string Id)> retained)
    {
        foreach ((string node, NodeService instance) in ListInstances(service))
        {
            if (retained.Contains(ImportRules.GetKey(node, instance))) continue;
            DeleteService(node, instance.Id);
            if (!Catalog.Services.WithPrefix(RowKey.GetScope(node)).MoveNext()) DeleteNode(node);
            EndGroup();
        }
    }

    /// <returns>The instances with the lowercased names of their nodes.</returns>
    private List<(string Node, NodeService Service)> ListInstances(string service)
    {
        byte[] scope = RowKey.GetScope(service);
        var instances = new List<(string Node, NodeService Service)>();
        foreach (ByteMapEntry<NodeService> row in Catalog.ServicesByName.WithPrefix(scope))
            instances.Add((RowKey.ReadScope(row.Key[scope.Length..]), row.Value));
        return instances;
    }

    private void DeleteService(string node, string id) =>
        Delete(new TxnOp { Service = new TxnServiceOp(TxnVerbs.Delete, node, new NodeService { Id = id, PeerName = _peer }) });

    private void DeleteNode(string node) =>
        Delete(new TxnOp { Node = new TxnNodeOp(TxnVerbs.Delete, new Node { Name = node, PeerName = _peer }) });

    private void Delete(TxnOp op)
    {
        if (Apply(op) is { } error) throw new InvalidOperationException($"cannot remove a row imported from {_peer}: {error}");
    }

    /// <summary>Applies an operation to the scratch copy, and adds it to the batch if it has changed a row.</summary>
    private string? Apply(TxnOp op)
    {
        StateEdit catalog = Catalog;
        int first = catalog.CatalogChanges.Count;
        _results.Clear();
        if (ImportCommands.Apply(_edit, _index, op, _results) is { } error) return error;
        if (catalog.CatalogChanges.Count > first) _ops.Add(op);
        return null;
    }

    private void EndGroup()
    {
        if (_ops.Count > (_boundaries.Count == 0 ? 0 : _boundaries[^1])) _boundaries.Add(_ops.Count);
    }
}
