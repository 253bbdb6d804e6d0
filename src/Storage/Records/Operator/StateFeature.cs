namespace Consul.Fast.Storage.Records;

/// <summary>Replicated content that servers below a state level would drop or misread. The default value needs level 0.</summary>
/// <param name="Name">A plural noun for error messages, such as <c>templated policies</c>.</param>
public readonly record struct StateFeature(int Level, string Name)
{
    /// <summary>The highest state level that this binary can apply. Level 0 is what Consul 1.10 stores.</summary>
    public const int SupportedLevel = 5;

    /// <summary>Starts the text of <see cref="DescribeRaise"/>.</summary>
    public const string RaisedPrefix = "the cluster's state level was raised to ";

    /// <summary>Whether servers of a lower level stored this content unchanged, and only did not act on it.</summary>
    public bool IsStoredByOlderServers { get; init; }

    /// <summary>Returns the warning for a caller whose request has raised the cluster's level.</summary>
    public static string DescribeRaise(int level) =>
        FormattableString.Invariant($"{RaisedPrefix}{level}; versions that do not support this level cannot run as servers any more");

    /// <summary>
    /// Returns the feature with the higher level. At equal levels, content that older servers did not store wins, and then the content
    /// that Consul introduced later.
    /// </summary>
    public StateFeature Max(StateFeature other) => other.Level != Level ? (other.Level > Level ? other : this)
        : IsStoredByOlderServers || (!other.IsStoredByOlderServers && ConsulVersionTable.IsLater(other, this)) ? other : this;
}

/// <summary>A struct whose state level depends on a value, such as a verb or a kind. Its generated codec reports the level.</summary>
public interface ILeveled
{
    /// <summary>Null if only the struct's fields determine its level.</summary>
    StateFeature? RequiredFeature { get; }
}
