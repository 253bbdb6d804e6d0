namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>The type of a parameter, a body or a JSON value.</summary>
internal abstract record Shape
{
    /// <summary>
    /// Parses <c>[T]</c> (array), <c>{T}</c> (map), <c>T?</c> (may be null), <c>A | B</c> (alternatives, at the top level only), a
    /// primitive such as <c>string</c>, or the name of a type. Arrays and maps may always be null.
    /// </summary>
    public static Shape Parse(string text) => text switch
    {
        _ when text.Contains(" | ", StringComparison.Ordinal) => new Union([.. text.Split(" | ").Select(Parse)]),
        [.. var inner, '?'] => new Optional(Parse(inner)),
        ['[', .. var inner, ']'] => new ArrayOf(Parse(inner)),
        ['{', .. var inner, '}'] => new MapOf(Parse(inner)),
        _ => char.IsUpper(text[0]) ? new Named(text) : new Primitive(text),
    };

    /// <summary>Returns the names of the types that this shape refers to directly.</summary>
    public IEnumerable<string> GetNames() => this switch
    {
        Named named => [named.Name],
        Optional optional => optional.Value.GetNames(),
        ArrayOf array => array.Item.GetNames(),
        MapOf map => map.Value.GetNames(),
        Union union => union.Cases.SelectMany(static shape => shape.GetNames()),
        _ => [],
    };

    internal sealed record Primitive(string Name) : Shape;

    internal sealed record Named(string Name) : Shape;

    internal sealed record Optional(Shape Value) : Shape;

    internal sealed record ArrayOf(Shape Item) : Shape;

    internal sealed record MapOf(Shape Value) : Shape;

    internal sealed record Union(IReadOnlyList<Shape> Cases) : Shape;
}
