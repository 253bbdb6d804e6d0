namespace Consul.Fast.Tests.Harness.History;

/// <summary>
/// Records client operations for <see cref="Linearizability"/>. Thread safe. Timestamps come from a single counter, so the order is exact
/// within one process. Call <c>Begin…</c> before sending the request, and the handle's method after receiving the response.
/// </summary>
internal sealed class Recorder
{
    private readonly Lock _lock = new();
    private readonly List<OpenOperation> _operations = [];
    private long _moment;

    public OpenOperation BeginRead(int client, string key) => Begin(client, OperationKind.Read, key, null, null);

    /// <param name="value">The value to write; null deletes. Unique values make the check stricter and faster.</param>
    public OpenOperation BeginWrite(int client, string key, string? value) => Begin(client, OperationKind.Write, key, value, null);

    /// <param name="expected">The value that the register must hold; null if it must be absent.</param>
    public OpenOperation BeginCompareAndSet(int client, string key, string? expected, string? value) =>
        Begin(client, OperationKind.CompareAndSet, key, value, expected);

    /// <summary>The operations recorded so far. Operations still in flight have an unknown outcome.</summary>
    public IReadOnlyList<Operation> Operations
    {
        get
        {
            lock (_lock) return [.. _operations.Select(o => o.Operation).OfType<Operation>()];
        }
    }

    private OpenOperation Begin(int client, OperationKind kind, string key, string? value, string? expected)
    {
        lock (_lock)
        {
            OpenOperation open = new(this, new Operation(client, kind, key, value, expected, Succeeded: true, _moment++, Operation.Never));
            _operations.Add(open);
            return open;
        }
    }

    /// <summary>
    /// An operation in flight. If it is never completed, its outcome is unknown, which is correct after a lost connection.
    /// </summary>
    internal sealed class OpenOperation(Recorder recorder, Operation begun)
    {
        /// <summary>Null once the operation is known to have had no effect.</summary>
        public Operation? Operation { get; private set; } = begun;

        /// <summary>Completes a read with its result; null if the key is absent.</summary>
        public void Returned(string? value) => End(o => o with { Value = value });

        /// <summary>Completes a write or compare-and-set that took effect.</summary>
        public void Done() => End(o => o);

        /// <summary>Completes a compare-and-set that found a different value.</summary>
        public void Mismatched() => End(o => o with { Succeeded = false });

        /// <summary>Discards an operation that certainly had and will have no effect, for example because no connection was made.</summary>
        public void HadNoEffect()
        {
            lock (recorder._lock) Operation = null;
        }

        private void End(Func<Operation, Operation> change)
        {
            lock (recorder._lock)
            {
                if (Operation is not { IsUnknown: true } open) throw new InvalidOperationException($"ended twice: {Operation}");
                Operation = change(open) with { Returned = recorder._moment++ };
            }
        }
    }
}
