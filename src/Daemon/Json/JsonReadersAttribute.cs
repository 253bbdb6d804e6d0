namespace Consul.Fast.Daemon.Json;

/// <summary>
/// Generates a JSON decoding method for each given type and its nested types. Each method is named after its type; if the class already
/// defines that method, the generated one is named <c>…Fields</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class JsonReadersAttribute(params Type[] types) : Attribute
{
    public IReadOnlyList<Type> Types => types;
}
