namespace Consul.Fast.Storage.Records;

/// <summary>Replicated content that servers below a state level would drop or misread. The default value needs level 0.</summary>
/// <param name="Name">A plural noun for error messages, such as <c>templated policies</c>.</param>
public readonly record struct StateFeature(int Level, string Name)
{
    /// <summary>The highest state level that this binary can apply. Level 0 is what Consul 1.10 stores.</summary>
    public const int SupportedLevel = 3;

    /// <summary>Returns the feature with the higher level, or this one if the levels are equal.</summary>
    public StateFeature Max(StateFeature other) => other.Level > Level ? other : this;
}

/// <summary>A struct whose state level depends on a value, such as a verb or a kind. Its generated codec reports the level.</summary>
public interface ILeveled
{
    /// <summary>Null if only the struct's fields determine its level.</summary>
    StateFeature? RequiredFeature { get; }
}
