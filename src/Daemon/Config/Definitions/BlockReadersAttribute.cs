namespace Consul.Fast.Daemon.Config.Definitions;

/// <summary>
/// Generates methods that read the given types, and their nested types, from configuration blocks. Each method is named after its type. If
/// the class already defines that method, the generated method is named <c>…Fields</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class BlockReadersAttribute(params Type[] types) : Attribute
{
    public IReadOnlyList<Type> Types => types;
}
