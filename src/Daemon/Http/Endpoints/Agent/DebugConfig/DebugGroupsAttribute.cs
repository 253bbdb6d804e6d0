namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Generates a method for each given type and its nested types that lists all fields, set or not. Each method is named after its type; if
/// the class already defines that method, the generated one is named <c>…Fields</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class DebugGroupsAttribute(params Type[] types) : Attribute
{
    public IReadOnlyList<Type> Types => types;
}
