// Validates an OpenAPI document, and values against its schemas. Standard input has {document, values: [[schema, value]]}.
import assert from 'node:assert';
import process from 'node:process';
import {json} from 'node:stream/consumers';
import {Validator} from '@seriousme/openapi-schema-validator';
import {Ajv} from 'ajv';

const {document, values} = /** @type {{document: {components: object}, values: [object, unknown][]}} */ (await json(process.stdin));
const verdict = await new Validator().validate(document);
assert(verdict.valid, JSON.stringify(verdict.errors));

const ajv = new Ajv({strict: false, validateFormats: false});
for (const [schema, value] of values) {
  assert(ajv.validate({...schema, components: document.components}, value), JSON.stringify([value, ajv.errors]));
}
