namespace Consul.Fast.Daemon.Config.Entries;

/// <summary>Generates methods that decode the given types, and their nested types, from user-written config entries.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class EntryReadersAttribute(params Type[] types) : Attribute
{
    public IReadOnlyList<Type> Types => types;
}
