using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Schemas;

/// <summary>The steps that rename and add labels of the enums that both states have.</summary>
/// <param name="Steps">They use the types' earlier names.</param>
/// <param name="Adds">PostgreSQL accepts a new label as a value only after its transaction has committed.</param>
internal sealed record EnumLabels(List<Step> Steps, bool Adds)
{
    private const string Labels = "SELECT enumtypid, oid, enumlabel::text FROM pg_enum ORDER BY 1, enumsortorder";

    private const string Types = "SELECT oid, oid::regtype::text FROM pg_type WHERE typtype = 'e'";

    public static async Task<EnumLabels> PlanAsync(NpgsqlConnection before, NpgsqlConnection after, CancellationToken cancellation)
    {
        async Task<ILookup<uint, (uint Oid, string Text)>> ReadAsync(NpgsqlConnection session) => (await session.RowsAsync(
            Labels, row => (Type: row.GetFieldValue<uint>(0), Label: (row.GetFieldValue<uint>(1), row.GetString(2))), cancellation))
            .ToLookup(row => row.Type, row => row.Label);

        var (earlier, later) = (await ReadAsync(before), await ReadAsync(after));
        List<Step> steps = [];
        bool adds = false;
        foreach (var (oid, type) in await before.RowsAsync(Types, row => (row.GetFieldValue<uint>(0), row.GetString(1)), cancellation))
        {
            void Alter(string clause) => steps.Add(new Step($"type {type}", $"ALTER TYPE {type} {clause}"));
            var names = earlier[oid].ToDictionary();
            void Rename(uint label, string to)
            {
                Alter($"RENAME VALUE {SqlText.Literal(names[label])} TO {SqlText.Literal(to)}");
                names[label] = to;
            }

            var renamed = later[oid].Where(label => names.GetValueOrDefault(label.Oid, label.Text) != label.Text).ToList();
            renamed.FindAll(label => renamed.Exists(other => other.Text == names[label.Oid]))
                .ForEach(label => Rename(label.Oid, $"redoubt_old_{label.Oid}"));
            renamed.ForEach(label => Rename(label.Oid, label.Text));
            string place = earlier[oid].Select(label => $" BEFORE {SqlText.Literal(names[label.Oid])}").FirstOrDefault("");
            foreach (var (label, text) in later[oid])
            {
                if (!names.ContainsKey(label))
                {
                    Alter($"ADD VALUE IF NOT EXISTS {SqlText.Literal(text)}{place}");
                    adds = true;
                }

                place = $" AFTER {SqlText.Literal(text)}";
            }
        }

        return new EnumLabels(steps, adds);
    }
}
