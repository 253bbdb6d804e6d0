namespace Consul.Fast.Storage.Generator.Tests;

/// <summary>
/// Checks that invalid declarations produce a diagnostic at their location, and never generate code that fails to compile.
/// </summary>
public sealed class FindingTests
{
    [Theory]
    [InlineData(
        "public sealed record Sample(decimal Price);",
        "CONSUL002 4: Sample.Price is decimal; fields are string, bool, byte, int, long, ulong, double, float, enums, TimeSpan, byte[], ReadOnlyMemory<byte>, structures, or an IReadOnlyList or SortedMap of these")]
    [InlineData(
        "public sealed record Sample(string? Text);",
        "CONSUL002 4: Sample.Text is string?; fields are string, bool, byte, int, long, ulong, double, float, enums, TimeSpan, byte[], ReadOnlyMemory<byte>, structures, or an IReadOnlyList or SortedMap of these")]
    [InlineData(
        "public sealed record Sample(List<string> Texts);",
        "CONSUL002 4: Sample.Texts is System.Collections.Generic.List<string>; fields are string, bool, byte, int, long, ulong, double, float, enums, TimeSpan, byte[], ReadOnlyMemory<byte>, structures, or an IReadOnlyList or SortedMap of these")]
    [InlineData(
        "public sealed record Sample(Strange? Part); public sealed record Strange;",
        "CONSUL003 4: Sample.Part is Strange, which is not marked [ConsulStruct] and has no class StrangeCodec beside it")]
    [InlineData(
        "public sealed record Sample(ServiceWeights Part);",
        "CONSUL004 4: Sample.Part must be nullable, or ServiceWeights must have a static field None with nothing set")]
    [InlineData(
        "public sealed record Sample(ServiceAddress Part);",
        "CONSUL004 4: Sample.Part must be nullable, or ServiceAddress must have a static field None with nothing set")]
    [InlineData(
        "public sealed record Sample(string Name, [property: Field(\"Name\")] string Label);",
        "CONSUL005 4: Sample.Label is called Name like another field; give it a name with [Field(\"…\")]")]
    [InlineData(
        "public sealed class Sample(int size) { public int Count { get; init; } = size; }",
        "CONSUL006 4: Sample needs a constructor without parameters, or one whose parameters are its first properties")]
    [InlineData(
        "public sealed record Sample([property: Field(Level = 1)] Consul.Fast.Storage.Commands.TombstoneRequest Part);",
        "CONSUL010 4: Sample.Part has a level, so it must be nullable, or TombstoneRequest must have a static field None with nothing set")]
    [InlineData("public sealed record Sample<T>(string Text);", "CONSUL001 4: Sample must be a type of its own, neither inside another nor generic")]
    public void Invalid_declaration_is_reported(string declaration, string finding)
    {
        var generated = Generated.From("[ConsulStruct]\n" + declaration);
        Assert.Equal([finding], generated.Findings);
        Assert.Empty(generated.Files);
        Assert.Empty(generated.Errors);
    }

    [Fact]
    public void Reference_to_an_unmarked_type_is_reported()
    {
        var generated = Generated.From("[Comparisons(typeof(Plain))] static partial class Host; public sealed record Plain;");
        Assert.Equal(["CONSUL007 3: Host names Plain, which is not marked [ConsulStruct]"], generated.Findings);
    }
}
