namespace Consul.Fast.Net.Names;

/// <summary>How a host name performed in its last lookup. Faster names may use more of the resolver's threads.</summary>
internal enum NameLatencyClass
{
    /// <summary>The last lookup was fast.</summary>
    Quick,

    Unknown,

    /// <summary>The last lookup blocked its thread for a long time.</summary>
    Slow,
}

/// <summary>A pending lookup, shared by its callers. The resolver's lock guards its fields.</summary>
internal sealed class Lookup
{
    private readonly TaskCompletionSource<NameLookupResult> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Lookup(string host, NameLatencyClass latencyClass)
    {
        Host = host;
        LatencyClass = latencyClass;
        ListNode = new LinkedListNode<Lookup>(this);
    }

    public string Host { get; }

    public NameLatencyClass LatencyClass { get; }

    /// <summary>The lookup's queue node; linked until a thread picks the lookup up.</summary>
    public LinkedListNode<Lookup> ListNode { get; }

    /// <summary>Number of callers waiting for the result.</summary>
    public int Callers { get; set; }

    public Task<NameLookupResult> Result => _result.Task;

    public void Complete(NameLookupResult result) => _result.SetResult(result);
}
