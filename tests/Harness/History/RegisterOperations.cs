namespace Consul.Fast.Tests.Harness.History;

/// <summary>
/// One register's operations, preprocessed for the search. Values are mapped to integers. Among operations with an unknown outcome, reads
/// and unobservable writes are dropped, and identical writes are grouped.
/// </summary>
internal sealed class RegisterOperations
{
    /// <summary>The ID of the null value, which the register holds initially.</summary>
    public const int Nothing = 0;

    /// <summary>The ID shared by all values that are written but never read or expected, because they are indistinguishable.</summary>
    public const int Unseen = 1;

    private readonly Dictionary<string, int> _numbers = [];
    private readonly HashSet<string> _seen = [];
    private readonly List<UnknownChange> _unknown = [];
    private readonly Dictionary<int, List<UnknownChange>> _unknownByValue = [];

    /// <param name="history">The operations, sorted by invocation time.</param>
    public RegisterOperations(Operation[] history)
    {
        Operation[] known = [.. history.Where(o => !o.IsUnknown)];
        Operation[] unknown = [.. history.Where(o => o.IsUnknown && o.Kind != OperationKind.Read)];
        foreach (Operation operation in known)
        {
            if (operation.Kind == OperationKind.Read && operation.Value is { } value) _seen.Add(value);
            if (operation.Kind == OperationKind.CompareAndSet && operation.Expected is { } expected) _seen.Add(expected);
        }

        unknown = Noticeable(known, unknown);
        Known = [.. known.Select(Encode)];
        foreach (Step step in unknown.Select(Encode)) AddUnknown(step);
    }

    /// <summary>The operations with a known outcome, sorted by invocation time. All of them must be linearized.</summary>
    public Step[] Known { get; }

    public IReadOnlyList<UnknownChange> Unknown => _unknown;

    /// <summary>Returns the writes with an unknown outcome that produce the given value.</summary>
    public IReadOnlyList<UnknownChange> UnknownTo(int value) => _unknownByValue.TryGetValue(value, out List<UnknownChange>? found) ? found : [];

    /// <summary>
    /// Returns the unknown-outcome writes that could have been observed. A write of a value that was never observed can be dropped from any
    /// order, unless it made a compare-and-set fail.
    /// </summary>
    private Operation[] Noticeable(Operation[] known, Operation[] unknown)
    {
        if (known.Any(o => !o.Succeeded))
        {
            foreach (Operation operation in unknown)
            {
                if (operation.Kind == OperationKind.CompareAndSet && operation.Expected is { } expected) _seen.Add(expected);
            }

            return unknown;
        }

        HashSet<Operation> retained = new(ReferenceEqualityComparer.Instance);
        bool grown = true;
        while (grown)
        {
            grown = false;
            foreach (Operation operation in unknown)
            {
                if ((operation.Value is { } value && !_seen.Contains(value)) || !retained.Add(operation)) continue;
                grown = true;
                if (operation.Kind == OperationKind.CompareAndSet && operation.Expected is { } expected) _seen.Add(expected);
            }
        }

        return [.. unknown.Where(retained.Contains)];
    }

    private Step Encode(Operation operation) => new(
        operation.Kind, Number(operation.Value), Number(operation.Expected), operation.Succeeded, operation.Invoked, operation.Returned);

    private int Number(string? value)
    {
        if (value is null) return Nothing;
        if (!_seen.Contains(value)) return Unseen;
        if (!_numbers.TryGetValue(value, out int number)) _numbers[value] = number = Unseen + 1 + _numbers.Count;
        return number;
    }

    private void AddUnknown(Step step)
    {
        if (!_unknownByValue.TryGetValue(step.Value, out List<UnknownChange>? alike)) _unknownByValue[step.Value] = alike = [];
        bool isSet = step.Kind == OperationKind.CompareAndSet;
        UnknownChange? change = alike.Find(c => c.IsCompareAndSet == isSet && c.Expected == step.Expected);
        if (change is null)
        {
            change = new UnknownChange(isSet, step.Value, step.Expected);
            alike.Add(change);
            _unknown.Add(change);
        }

        change.Invoked.Add(step.Invoked);
    }
}

/// <summary>An operation with its values mapped to integers.</summary>
internal readonly record struct Step(OperationKind Kind, int Value, int Expected, bool Succeeded, long Invoked, long Returned)
{
    /// <summary>Returns whether the recorded result is possible on a register with this value.</summary>
    public bool IsPossible(int value) => Kind switch
    {
        OperationKind.Read => value == Value,
        OperationKind.Write => true,
        _ => Succeeded == (value == Expected),
    };

    /// <summary>True if the operation never changes the register's value.</summary>
    public bool ChangesNothing => Kind == OperationKind.Read || !Succeeded || (Kind == OperationKind.CompareAndSet && Value == Expected);

    public int After(int value) => Kind == OperationKind.Read || !Succeeded ? value : Value;
}

/// <summary>
/// A group of identical writes with an unknown outcome. None of them ever returns, so they are interchangeable and are consumed in
/// invocation order.
/// </summary>
internal sealed class UnknownChange(bool isCompareAndSet, int value, int expected)
{
    public bool IsCompareAndSet => isCompareAndSet;

    public int Value => value;

    public int Expected => expected;

    public List<long> Invoked { get; } = [];

    public int Used { get; set; }

    /// <summary>Returns true if an unused write was invoked by <paramref name="moment"/> and can take effect on this value.</summary>
    public bool IsPossible(int present, long moment) =>
        Used < Invoked.Count && Invoked[Used] <= moment && (!IsCompareAndSet || present == Expected);
}
