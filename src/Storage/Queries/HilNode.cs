namespace Consul.Fast.Storage.Queries;

/// <summary>A node in the syntax tree of a HIL template.</summary>
internal abstract record HilNode(HilPosition At);

/// <param name="Value">A string, long, double or bool.</param>
internal sealed record HilValue(object Value, HilPosition At) : HilNode(At);

internal sealed record HilVariable(string Name, HilPosition At) : HilNode(At);

/// <summary>An index into a list or map. Query templates have neither, so evaluation always fails.</summary>
internal sealed record HilIndex(HilVariable Target, HilNode Key, HilPosition At) : HilNode(At);

internal sealed record HilCall(string Function, IReadOnlyList<HilNode> Arguments, HilPosition At) : HilNode(At);

internal sealed record HilOperation(string Sign, HilNode Left, HilNode Right, HilPosition At) : HilNode(At);

internal sealed record HilChoice(HilNode Condition, HilNode Then, HilNode Else, HilPosition At) : HilNode(At);

/// <summary>A concatenation of parts into one string.</summary>
internal sealed record HilText(IReadOnlyList<HilNode> Parts, HilPosition At) : HilNode(At);
