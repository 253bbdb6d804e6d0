using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Decodes the operations of a transaction from a request body.</summary>
/// <param name="maxValueSize">The maximum size of a KV value, in bytes.</param>
/// <param name="datacenter">The default datacenter for nodes that do not specify one.</param>
internal sealed class TxnInput(long maxValueSize, string datacenter)
{
    private const int MaxOperations = 128;

    private readonly List<TxnOp> _ops = [];

    public IReadOnlyList<TxnOp> Ops => _ops;

    /// <summary>Whether any operation is a write. Read-only transactions do not go through the Raft log.</summary>
    public bool HasWrites { get; private set; }

    /// <summary>The HTTP status code if the transaction was rejected.</summary>
    public int Status { get; private set; }

    /// <summary>The error message if the transaction was rejected.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Decodes the body. Returns false if the whole transaction is rejected.</summary>
    public bool TryRead(ReadOnlyMemory<byte> body)
    {
        if (!JsonInput.TryParse(body, out JsonElement root, out string error)) return Malformed(error);
        if (root.ValueKind is not (JsonValueKind.Array or JsonValueKind.Null))
            return Malformed($"json: cannot unmarshal {JsonFields.KindName(root)} into Go value of type api.TxnOps");
        var decoded = new List<TxnOp?>();
        if (root.ValueKind == JsonValueKind.Array)
        {
            foreach (JsonElement item in root.EnumerateArray())
            {
                var fields = new JsonFields(item, "api.TxnOp");
                TxnOp op = ReadOp(fields);
                if (fields.Finish() is { } problem) return Malformed(problem);
                decoded.Add(op);
            }
        }

        if (decoded.Count > MaxOperations)
            return Reject(StatusCodes.Status413PayloadTooLarge,
                $"Transaction contains too many operations ({decoded.Count} > {MaxOperations})");
        foreach (TxnOp? op in decoded)
        {
            if (op is null or { Kv: null, Node: null, Service: null, Check: null }) continue;
            if (op.Kv is { DirEnt: { Value.LongLength: var length } entry } && length > maxValueSize)
            {
                string key = GoText.Quote(Encoding.UTF8.GetString(entry.Key));
                return Reject(StatusCodes.Status413PayloadTooLarge, $"Value for key {key} is too large ({length} > {maxValueSize} bytes)");
            }

            HasWrites |= IsWrite(op);
            _ops.Add(op);
        }

        return true;
    }

    private bool Malformed(string detail) => Reject(StatusCodes.Status400BadRequest, "Failed to parse body: " + detail);

    private bool Reject(int status, string error)
    {
        (Status, Error) = (status, error);
        return false;
    }

    private TxnOp ReadOp(JsonFields fields)
    {
        TxnKvOp? kv = fields.Nested("KVTxnOp", TxnRecordInput.Kv, "KV");
        TxnNodeOp? node = fields.Nested("NodeTxnOp", TxnRecordInput.Node, "Node");
        TxnServiceOp? service = fields.Nested("ServiceTxnOp", TxnRecordInput.Service, "Service");
        TxnCheckOp? check = fields.Nested("CheckTxnOp", TxnRecordInput.Check, "Check");
        // If an operation sets more than one of these fields, the first takes precedence.
        if (kv is not null) return new TxnOp { Kv = kv };
        if (node is { Node.Datacenter: "" }) node = node with { Node = node.Node with { Datacenter = datacenter } };
        if (node is not null) return new TxnOp { Node = node };
        return service is not null ? new TxnOp { Service = service } : new TxnOp { Check = check };
    }

    private static bool IsWrite(TxnOp op) => op switch
    {
        { Kv.Verb: KvsOp.Set or KvsOp.Delete or KvsOp.DeleteCas or KvsOp.DeleteTree or KvsOp.Cas or KvsOp.Lock or KvsOp.Unlock } => true,
        { Kv: not null } => false,
        { Node: { } node } => node.Verb != KvsOp.Get,
        { Service: { } service } => service.Verb != KvsOp.Get,
        { Check: { } check } => check.Verb != KvsOp.Get,
        _ => false,
    };
}
