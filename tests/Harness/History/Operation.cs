namespace Consul.Fast.Tests.Harness.History;

internal enum OperationKind
{
    Read,
    Write,
    CompareAndSet,
}

/// <summary>
/// One client operation on one register. Null means "absent": it is every register's initial value, a delete is a write of null, and a
/// compare-and-set that expects null is a create.
/// </summary>
/// <param name="Client">The client that ran the operation; used only for display.</param>
/// <param name="Value">For a read, the value returned; otherwise the value written or attempted.</param>
/// <param name="Expected">For a compare-and-set, the value that the register must hold.</param>
/// <param name="Succeeded">False for a compare-and-set that found a different value; true otherwise.</param>
/// <param name="Invoked">A time before the operation could take effect, in any monotonic unit.</param>
/// <param name="Returned">A time after the operation was known to have taken effect; <see cref="Never"/> if its outcome is unknown.</param>
internal sealed record Operation(
    int Client, OperationKind Kind, string Key, string? Value, string? Expected, bool Succeeded, long Invoked, long Returned)
{
    /// <summary>Marks an unknown outcome: the operation may take effect at any time after its invocation, or never.</summary>
    public const long Never = long.MaxValue;

    public bool IsUnknown => Returned == Never;

    public override string ToString()
    {
        string end = IsUnknown ? "?" : $"{Returned}";
        string what = Kind switch
        {
            OperationKind.Read => $"read {Key}" + (IsUnknown ? "" : $" -> {Show(Value)}"),
            OperationKind.Write => $"write {Key} = {Show(Value)}",
            _ => $"set {Key} from {Show(Expected)} to {Show(Value)}" + (Succeeded ? "" : " -> refused"),
        };
        return $"[{Invoked,8} .. {end,8}] client {Client,3}: {what}" + (IsUnknown ? " (outcome unknown)" : "");
    }

    private static string Show(string? value) => value is null ? "nothing" : $"'{value}'";
}
