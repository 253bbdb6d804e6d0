namespace Consul.Fast.Daemon.Json;

/// <summary>Generates a JSON <c>Write</c> method for each given type and its nested types, unless the class already defines one.</summary>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
internal sealed class JsonWritersAttribute(params Type[] types) : Attribute
{
    public IReadOnlyList<Type> Types => types;
}
