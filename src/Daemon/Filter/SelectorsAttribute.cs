namespace Consul.Fast.Daemon.Filter;

/// <summary>
/// Generates filter selectors for the given types and their nested types. A property that the class already defines takes precedence.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class SelectorsAttribute(params Type[] types) : Attribute
{
    public IReadOnlyList<Type> Types => types;
}
