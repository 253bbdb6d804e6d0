namespace Consul.Fast.Storage.Generator.Tests;

public sealed class ComparisonTests
{
    private const string Records = """
        [ConsulStruct] public sealed record Sample(IReadOnlyList<Part>? Parts, string Name, ulong ModifyIndex, [property: Field(NotCompared = true)] long Age);
        [ConsulStruct] public sealed record Part(SortedMap<string>? Meta, Inner? Inner);
        [ConsulStruct] public sealed record Inner(long N);

        """;

    private const string Host = """
        [Comparisons(typeof(Sample))]
        internal static partial class Host
        {
            private static bool SameList<T>(IReadOnlyList<T>? a, IReadOnlyList<T>? b, System.Func<T, T, bool> same) => true;
            private static bool SameMap<T>(SortedMap<T>? a, SortedMap<T>? b, System.Func<T, T, bool> same) => true;

        """;

    [Fact]
    public void Structs_and_nested_structs_are_compared_by_value()
    {
        var generated = Generated.From(Records + Host + "}");
        Assert.Empty(generated.Errors);
        string code = generated["Sample.Host.Comparisons.g.cs"];
        Assert.Contains(
            "        return left.Name == right.Name\n            && SameList(left.Parts, right.Parts, Same);\n", code, StringComparison.Ordinal);
        Assert.Contains(
            "        return SameMap(left.Meta, right.Meta, static (a, b) => a == b)\n            && Same(left.Inner, right.Inner);\n", code,
            StringComparison.Ordinal);
        Assert.Contains("bool Same(global::Sample.Inner? left", code, StringComparison.Ordinal);
    }

    [Fact]
    public void Handwritten_comparison_takes_precedence()
    {
        var generated = Generated.From(Records + Host + "private static bool Same(Part? left, Part? right) => true; }");
        Assert.Empty(generated.Errors);
        Assert.DoesNotContain("Same(global::Sample.Part", generated["Sample.Host.Comparisons.g.cs"], StringComparison.Ordinal);
    }
}
