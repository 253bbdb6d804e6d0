namespace Consul.Fast.Storage.Tables;

/// <summary>One version of all rarely written tables. The instance is reused until one of the tables changes.</summary>
internal sealed class RareTables(object?[] maps)
{
    public static readonly RareTables Empty = new([]);

    public ByteMap<TRow> Of<TRow>(GenericTable<TRow> table) =>
        table.Place < maps.Length && maps[table.Place] is ByteMap<TRow> map ? map : ByteMap<TRow>.Empty;

    /// <summary>Returns a copy with one table's map replaced.</summary>
    internal RareTables With(int place, object map)
    {
        object?[] changed = new object?[Math.Max(maps.Length, place + 1)];
        maps.CopyTo(changed, 0);
        changed[place] = map;
        return new RareTables(changed);
    }
}

/// <summary>An editor for the rarely written tables. Tables are opened lazily, so unused ones cost nothing.</summary>
internal sealed class RareTablesEdit(RareTables tables)
{
    private readonly List<Opened> _opened = [];
    private RareTables _frozen = tables;

    public ByteMapEdit<TRow> Of<TRow>(GenericTable<TRow> table)
    {
        foreach (Opened opened in _opened)
        {
            if (opened.Place == table.Place) return ((Opened<TRow>)opened).Edit;
        }

        var added = new Opened<TRow>(table, _frozen);
        _opened.Add(added);
        return added.Edit;
    }

    public RareTables Freeze()
    {
        foreach (Opened opened in _opened) _frozen = opened.Freeze(_frozen);
        return _frozen;
    }

    public void Reset(RareTables version)
    {
        _frozen = version;
        foreach (Opened opened in _opened) opened.Reset(version);
    }

    private abstract class Opened(int place)
    {
        public int Place => place;

        /// <summary>Returns <c>last</c> if this table is unchanged, otherwise a version with the new rows.</summary>
        public abstract RareTables Freeze(RareTables last);

        public abstract void Reset(RareTables version);
    }

    private sealed class Opened<TRow>(GenericTable<TRow> table, RareTables version) : Opened(table.Place)
    {
        public ByteMapEdit<TRow> Edit { get; } = new(version.Of(table));

        public override RareTables Freeze(RareTables last)
        {
            ByteMap<TRow> map = Edit.Freeze();
            return ReferenceEquals(map, last.Of(table)) ? last : last.With(Place, map);
        }

        public override void Reset(RareTables version) => Edit.Reset(version.Of(table));
    }
}
