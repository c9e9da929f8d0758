using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Schemas;

/// <summary>The steps that add and rename labels of the enums that both states have. They use the types' earlier names.</summary>
/// <param name="Additions">They come first and change no value, because they may have to be committed before the rest.</param>
/// <param name="Renames">Includes the rename of a new label whose text was still taken when it was added.</param>
/// <param name="Added">The later texts of the new labels.</param>
internal sealed record EnumLabels(List<Step> Additions, List<Step> Renames, List<string> Added)
{
    private const string Labels = "SELECT enumtypid, oid, enumlabel::text FROM pg_enum ORDER BY 1, enumsortorder";

    private const string Types = "SELECT oid, oid::regtype::text FROM pg_type WHERE typtype = 'e'";

    public static async Task<EnumLabels> PlanAsync(NpgsqlConnection before, NpgsqlConnection after, CancellationToken cancellation)
    {
        async Task<ILookup<uint, (uint Oid, string Text)>> ReadAsync(NpgsqlConnection session) => (await session.RowsAsync(
            Labels, row => (Type: row.Oid(0), Label: (row.Oid(1), row.GetString(2))), cancellation))
            .ToLookup(row => row.Type, row => row.Label);

        var (earlier, later) = (await ReadAsync(before), await ReadAsync(after));
        var plan = new EnumLabels([], [], []);
        foreach (var (oid, type) in await before.RowsAsync(Types, row => (row.Oid(0), row.GetString(1)), cancellation))
        {
            Step Alter(string clause) => new($"type {type}", $"ALTER TYPE {type} {clause}");
            var names = earlier[oid].ToDictionary();
            string place = earlier[oid].Select(label => $" BEFORE {SqlText.Literal(label.Text)}").FirstOrDefault("");
            foreach (var (label, text) in later[oid])
            {
                if (names.TryAdd(label, names.ContainsValue(text) ? $"redoubt_new_{label}" : text))
                {
                    plan.Additions.Add(Alter($"ADD VALUE IF NOT EXISTS {SqlText.Literal(names[label])}{place}"));
                    plan.Added.Add(text);
                }

                place = $" AFTER {SqlText.Literal(names[label])}";
            }

            void Rename(uint label, string to)
            {
                plan.Renames.Add(Alter($"RENAME VALUE {SqlText.Literal(names[label])} TO {SqlText.Literal(to)}"));
                names[label] = to;
            }

            var renamed = later[oid].Where(label => names[label.Oid] != label.Text).ToList();
            renamed.FindAll(label => renamed.Exists(other => other.Text == names[label.Oid]))
                .ForEach(label => Rename(label.Oid, $"redoubt_old_{label.Oid}"));
            renamed.ForEach(label => Rename(label.Oid, label.Text));
        }

        return plan;
    }
}
