using System.Threading.Channels;

namespace Consul.Fast.Gossip.Node;

/// <summary>A query: its name, payload and filters.</summary>
public sealed record PoolQueryRequest(string Name, ReadOnlyMemory<byte> Payload)
{
    /// <summary>Restricts the query to these nodes; empty for no restriction.</summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>Restricts the query to nodes whose tags match these regular expressions.</summary>
    public IReadOnlyCollection<KeyValuePair<string, string>> Tags { get; init; } = [];

    public bool WantsAck { get; init; }

    /// <summary>Number of members that relay a duplicate of each response.</summary>
    public byte RelayFactor { get; init; }

    /// <summary>Zero selects the default timeout, which scales with the pool size.</summary>
    public TimeSpan Timeout { get; init; }
}

/// <param name="From">Name of the responding node.</param>
public readonly record struct PoolQueryResponse(string From, ReadOnlyMemory<byte> Payload);

/// <summary>A query in flight. Both channels complete when the query times out.</summary>
public sealed class PoolQuery
{
    /// <summary>Larger than any real pool; bounds the memory that forged node names can consume.</summary>
    private const int ResponsesMax = 65536;

    private readonly Channel<string> _acks = Channel.CreateBounded<string>(ResponsesMax);
    private readonly Channel<PoolQueryResponse> _responses = Channel.CreateBounded<PoolQueryResponse>(ResponsesMax);

    /// <summary>Names of the nodes that acknowledged the query; only when acks were requested.</summary>
    public ChannelReader<string> Acks => _acks.Reader;

    public ChannelReader<PoolQueryResponse> Responses => _responses.Reader;

    internal void Ack(string from) => _acks.Writer.TryWrite(from);

    internal void Complete(PoolQueryResponse response) => _responses.Writer.TryWrite(response);

    internal void Done()
    {
        _acks.Writer.TryComplete();
        _responses.Writer.TryComplete();
    }
}

/// <summary>The result of a key operation across the pool.</summary>
/// <param name="Nodes">Number of members queried.</param>
/// <param name="Messages">Messages and errors by node name.</param>
/// <param name="Keys">Number of nodes per base64-encoded key.</param>
/// <param name="PrimaryKeys">Number of nodes per primary key.</param>
public sealed record KeyReport(
    int Nodes,
    int ResponseCount,
    int Errors,
    IReadOnlyDictionary<string, string> Messages,
    IReadOnlyDictionary<string, int> Keys,
    IReadOnlyDictionary<string, int> PrimaryKeys);

/// <summary>A node's network coordinate; distances estimate RTTs. Values are in seconds, except the error, which is unitless.</summary>
public sealed record NodeCoordinate(IReadOnlyList<double> Vec, double Error, double Adjustment, double Height);
