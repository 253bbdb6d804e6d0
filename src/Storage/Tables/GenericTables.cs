namespace Consul.Fast.Storage.Tables;

/// <summary>One version of all rarely written tables. The instance is reused until one of the tables changes.</summary>
internal sealed class GenericTables(object?[] maps)
{
    public static readonly GenericTables Empty = new([]);

    public ByteMap<TRow> Get<TRow>(GenericTable<TRow> table) =>
        table.Ordinal < maps.Length && maps[table.Ordinal] is ByteMap<TRow> map ? map : ByteMap<TRow>.Empty;

    /// <summary>Returns a copy with one table's map replaced.</summary>
    internal GenericTables With(int ordinal, object map)
    {
        object?[] changed = new object?[Math.Max(maps.Length, ordinal + 1)];
        maps.CopyTo(changed, 0);
        changed[ordinal] = map;
        return new GenericTables(changed);
    }
}

/// <summary>An editor for the rarely written tables. Tables are opened lazily, so unused ones cost nothing.</summary>
internal sealed class GenericTablesEdit(GenericTables tables)
{
    private readonly List<Opened> _opened = [];
    private GenericTables _frozen = tables;

    public ByteMapEdit<TRow> Get<TRow>(GenericTable<TRow> table)
    {
        foreach (Opened opened in _opened)
        {
            if (opened.Ordinal == table.Ordinal) return ((Opened<TRow>)opened).Edit;
        }

        var added = new Opened<TRow>(table, _frozen);
        _opened.Add(added);
        return added.Edit;
    }

    public GenericTables Freeze()
    {
        foreach (Opened opened in _opened) _frozen = opened.Freeze(_frozen);
        return _frozen;
    }

    public void Reset(GenericTables version)
    {
        _frozen = version;
        foreach (Opened opened in _opened) opened.Reset(version);
    }

    private abstract class Opened(int ordinal)
    {
        public int Ordinal => ordinal;

        /// <summary>Returns <c>last</c> if this table is unchanged, otherwise a version with the new rows.</summary>
        public abstract GenericTables Freeze(GenericTables last);

        public abstract void Reset(GenericTables version);
    }

    private sealed class Opened<TRow>(GenericTable<TRow> table, GenericTables version) : Opened(table.Ordinal)
    {
        public ByteMapEdit<TRow> Edit { get; } = new(version.Get(table));

        public override GenericTables Freeze(GenericTables last)
        {
            ByteMap<TRow> map = Edit.Freeze();
            return ReferenceEquals(map, last.Get(table)) ? last : last.With(Ordinal, map);
        }

        public override void Reset(GenericTables version) => Edit.Reset(version.Get(table));
    }
}
