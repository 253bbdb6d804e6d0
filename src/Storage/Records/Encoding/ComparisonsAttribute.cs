namespace Consul.Fast.Storage.Records;

/// <summary>
/// Generates <c>Same</c> methods that compare the given structs and their nested structs by content, ignoring indexes. The class defines
/// list and map equality with <c>SameList</c> and <c>SameMap</c>. If it defines <c>Same</c> itself, the generated method is named
/// <c>SameFields</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class ComparisonsAttribute(params Type[] types) : Attribute
{
    public IReadOnlyList<Type> Types => types;
}
