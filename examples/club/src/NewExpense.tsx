import {type Draft, useClub} from './club';
import {submitted} from './form';
import {AMOUNT, parseCents} from './money';
import {Name} from './Person';

export function NewExpense({onSend}: {onSend: (draft: Draft) => void}) {
  const {names} = useClub();

  const submit = submitted((field, form) => {
    onSend({kind: 'EXPENSE', what: field('what'), cents: parseCents(field('amount')), among: new FormData(form).getAll('among') as string[]});
    form.reset();
  });

  return (
    <form className="card" aria-label="Add an expense" onSubmit={submit}>
      <h2>Add an expense</h2>
      <div className="fields">
        <label>What for<input name="what" required maxLength={80} dir="auto" autoComplete="off" placeholder="Court hire"/></label>
        <label>You paid<input name="amount" required pattern={AMOUNT} title="An amount such as 12.50" inputMode="decimal" autoComplete="off" placeholder="0.00"/></label>
      </div>
      <fieldset className="chips">
        <legend>Split equally among</legend>
        {[...names.keys()].map((account) =>
          <label key={account} className="check"><input type="checkbox" name="among" value={account} defaultChecked/><Name account={account}/></label>)}
      </fieldset>
      <div className="actions"><button className="primary">Add expense</button></div>
    </form>
  );
}
